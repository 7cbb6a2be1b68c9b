-- name: pages
SELECT pg_relation_size(('queen.' || ?)::regclass) / 8192;

-- name: of_hashes
-- The storage quota counts a row of transaction_hashes for as long as its messages are stored.
128 + octet_length(hashes) AS bytes, base_offset AS counted_from

-- name: of_keys
128 AS bytes, -1 AS counted_from

-- name: sweep
-- Deletes up to 2 MiB of the rows of deleted partitions from a range of pages, and sums up by tenant the other rows
-- that no quota counts. A scan of the range of tuple ids, and the primary keys once for each partition.
WITH page AS (
  SELECT ctid AS place, partition_id, %2$s FROM queen.%1$s
  WHERE ctid >= format('(%%s,0)', ?::bigint)::tid AND ctid < format('(%%s,0)', ?::bigint)::tid
), owned AS (
  SELECT r.*, p.*,
         sum(r.bytes) FILTER (WHERE p.first_offset IS NULL) OVER (ROWS UNBOUNDED PRECEDING) - r.bytes >= 2097152 AS waits
  FROM (SELECT partition_id, array_agg(place) AS places, array_agg(bytes) AS sizes, array_agg(counted_from) AS offsets
        FROM page GROUP BY partition_id) g
  LEFT JOIN LATERAL (
    SELECT first_offset, (SELECT tenant FROM queen.queues WHERE id = queue_id) AS tenant
    FROM queen.partitions WHERE id = g.partition_id LIMIT 1) p ON true
  CROSS JOIN unnest(places, sizes, offsets) AS r (place, bytes, counted_from)
), gone AS (
  DELETE FROM queen.%1$s WHERE ctid = ANY (ARRAY(SELECT place FROM owned WHERE first_offset IS NULL AND NOT waits))
)
SELECT tenant, coalesce(sum(bytes) FILTER (WHERE counted_from < first_offset), 0) AS bytes,
       bool_or(first_offset IS NULL AND waits) AS unfinished
FROM owned
GROUP BY tenant;
