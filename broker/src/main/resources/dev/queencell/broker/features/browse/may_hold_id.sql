-- Which of some short partitions may hold a transaction id, as its text or as a message id; one visit of the primary
-- key for all. A segment that is compressed or lies outside its row is left for the broker to search.
SELECT DISTINCT partition_id
FROM queen.segments
WHERE partition_id = ANY (?::bigint[]) AND base_offset BETWEEN 0 AND ?
  AND CASE WHEN codec <> 0 OR octet_length(frames) > 8000 THEN true
    ELSE position(?::bytea IN frames) > 0 OR position(?::bytea IN frames) > 0 END
