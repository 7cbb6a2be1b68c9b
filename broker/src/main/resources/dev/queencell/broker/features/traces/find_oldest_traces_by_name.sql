-- As find_traces_by_name, oldest first (primary keys of trace_names and of traces).
SELECT t.id, queen.trace_bytes(t.data, t.transaction_id, t.event_type, t.names)::bigint AS bytes
FROM queen.trace_names n
JOIN queen.traces t ON t.id = n.trace_id
WHERE n.tenant = ? AND n.name = ? AND n.queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
ORDER BY n.created_at_micros, n.trace_id
LIMIT ? OFFSET ?
