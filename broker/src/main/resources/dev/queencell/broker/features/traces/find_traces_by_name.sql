-- The ids and sizes of the traces of one name, newest first (primary keys of trace_names, backwards, and of traces).
-- Sizes are known without reading.
SELECT t.id, queen.trace_bytes(t.data, t.transaction_id, t.event_type, t.names)::bigint AS bytes
FROM queen.trace_names n
JOIN queen.traces t ON t.id = n.trace_id
WHERE n.tenant = ? AND n.name = ? AND n.queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
ORDER BY n.created_at_micros DESC, n.trace_id DESC
LIMIT ? OFFSET ?
