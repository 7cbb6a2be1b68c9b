-- Reads the primary key backwards to each row's newest version. Retention deletes the partition's other rows later.
WITH gone AS (
  DELETE FROM queen.partitions p
  USING unnest(?::bigint[]) AS n (id)
  WHERE p.ctid = (SELECT ctid FROM queen.partitions WHERE id = n.id ORDER BY generation DESC LIMIT 1)
  RETURNING p.id)
INSERT INTO queen.reclaims (partition_id) SELECT id FROM gone
