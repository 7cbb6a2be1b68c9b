-- The ids and sizes of the traces of one message, oldest first (traces_address). Sizes are known without reading.
SELECT id, queen.trace_bytes(data, transaction_id, event_type, names)::bigint AS bytes
FROM queen.traces
WHERE tenant = ? AND partition_id = ? AND transaction_key = ? AND transaction_id = ?
ORDER BY created_at_micros, id
LIMIT ? OFFSET ?
