-- The traces of one name, newest first (primary keys of trace_names, backwards, and of traces). Stops behind the row
-- that passes a number of bytes; sizes are known without reading. "found" counts the rows without that stop.
SELECT id, partition_id, transaction_id, consumer_group, event_type, data, names, created_at_micros, found
FROM (
  SELECT *, count(*) OVER () AS found,
    sum(bytes) OVER (ORDER BY created_at_micros DESC, id DESC) - bytes AS bytes_before
  FROM (
    SELECT t.*, queen.trace_bytes(t.data, t.transaction_id, t.event_type, t.names) AS bytes
    FROM queen.trace_names n
    JOIN queen.traces t ON t.id = n.trace_id
    WHERE n.tenant = ? AND n.name = ? AND n.queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
    ORDER BY n.created_at_micros DESC, n.trace_id DESC
    LIMIT ? OFFSET ?) newest) page
WHERE bytes_before < ?
ORDER BY created_at_micros DESC, id DESC
