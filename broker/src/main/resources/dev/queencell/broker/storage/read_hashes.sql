-- The transaction keys of one partition in the rows that begin in a range of offsets, oldest first; by primary key.
-- Looks into no bucket that its queue has never written.
SELECT base_offset, created_at_micros, hashes
FROM queen.transaction_hashes
WHERE partition_id = ? AND (bucket = 0 OR bucket BETWEEN ? AND ?) AND base_offset >= ? AND base_offset < ?
ORDER BY base_offset
