-- Deletes partitions of a deleted queue, by primary key. Their other rows are deleted next.
WITH gone AS (DELETE FROM queen.partitions WHERE id = ANY (?) RETURNING id)
INSERT INTO queen.reclaims (partition_id) SELECT id FROM gone
