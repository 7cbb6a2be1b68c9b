-- Deletes transaction keys of partitions that are gone from bucket 0; a bounded number, by primary key.
DELETE FROM queen.transaction_hashes_0
WHERE ctid = ANY (ARRAY(
  SELECT h.ctid
  FROM unnest(?::bigint[]) AS p (id)
  CROSS JOIN LATERAL (
    SELECT ctid FROM queen.transaction_hashes_0 WHERE partition_id = p.id LIMIT ?
  ) h
  LIMIT ?
))
