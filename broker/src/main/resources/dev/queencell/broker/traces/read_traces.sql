-- The traces of one message, oldest first (traces_address). Stops behind the row that passes a number of bytes; sizes
-- are known without reading. "found" counts the rows without that stop.
SELECT id, partition_id, transaction_id, consumer_group, event_type, data, names, created_at_micros, found
FROM (
  SELECT *, count(*) OVER () AS found, sum(bytes) OVER (ORDER BY created_at_micros, id) - bytes AS bytes_before
  FROM (
    SELECT *, queen.trace_bytes(data, transaction_id, event_type, names) AS bytes
    FROM queen.traces
    WHERE tenant = ? AND partition_id = ? AND transaction_key = ? AND transaction_id = ?
    ORDER BY created_at_micros, id
    LIMIT ? OFFSET ?) oldest) page
WHERE bytes_before < ?
ORDER BY created_at_micros, id
