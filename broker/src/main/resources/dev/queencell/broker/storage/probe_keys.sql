-- Which of some keys a partition got since an instant, among those that are indexed; a probe of the primary key for
-- each key and bucket.
SELECT f.message_offset, f.created_at_micros, k.key
FROM unnest(?::bytea[]) AS k (key)
CROSS JOIN LATERAL (
  SELECT message_offset, created_at_micros
  FROM queen.transaction_keys
  WHERE partition_id = ? AND key = k.key AND (bucket = 0 OR bucket BETWEEN ? AND ?) AND created_at_micros >= ?
  ORDER BY message_offset DESC
  LIMIT 1
) f
