-- For each of some partitions the rows of transaction keys from an offset on, and the time of the row before them; by
-- primary key.
SELECT h.base_offset, h.created_at_micros, h.hashes, n.place
FROM unnest(?1::bigint[], ?2::bigint[]) WITH ORDINALITY AS n (partition_id, first_offset, place),
LATERAL (
  (SELECT base_offset, created_at_micros, NULL::bytea AS hashes
    FROM queen.transaction_hashes
    WHERE n.first_offset > 0 AND partition_id = n.partition_id AND (bucket = 0 OR bucket BETWEEN ?3 AND ?4)
      AND base_offset < n.first_offset
    ORDER BY base_offset DESC
    LIMIT 1)
  UNION ALL
  (SELECT base_offset, created_at_micros, hashes
    FROM queen.transaction_hashes
    WHERE partition_id = n.partition_id AND (bucket = 0 OR bucket BETWEEN ?3 AND ?4) AND base_offset >= n.first_offset
    OFFSET 0)
) h
ORDER BY n.place, h.base_offset
