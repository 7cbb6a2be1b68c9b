-- One replay job of a tenant, by primary key.
SELECT j.*, q.tenant, q.name AS queue_name
FROM queen.replay_jobs j
JOIN queen.queues q ON q.id = j.queue_id
WHERE j.id = ? AND q.tenant = ?
