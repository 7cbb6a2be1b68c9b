-- Deleted partitions that may still have rows.
SELECT partition_id FROM queen.reclaims WHERE partition_id > ? ORDER BY partition_id LIMIT ?
