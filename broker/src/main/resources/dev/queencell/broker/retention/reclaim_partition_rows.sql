-- Deletes a bounded number of rows of deleted partitions, from a table that has an index by partition.
DELETE FROM ONLY queen.%1$s
WHERE ctid = ANY (ARRAY(
  SELECT t.ctid
  FROM unnest(?1::bigint[]) AS p (id)
  CROSS JOIN LATERAL (SELECT ctid FROM queen.%1$s WHERE partition_id = p.id LIMIT ?2) t
  LIMIT ?2
))
