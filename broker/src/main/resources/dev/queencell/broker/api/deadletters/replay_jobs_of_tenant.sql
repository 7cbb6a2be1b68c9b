-- The replay jobs of a tenant, newest first (replay_jobs_queue); pruning keeps them few.
SELECT j.*, q.tenant, q.name AS queue_name
FROM queen.replay_jobs j
JOIN queen.queues q ON q.id = j.queue_id
WHERE q.tenant = ?1 AND (?2::text IS NULL OR q.name = ?2)
ORDER BY j.created_at DESC
