-- The running replay jobs of all tenants (replay_jobs_running); read when a term or a job begins.
SELECT j.*, q.tenant, q.name AS queue_name
FROM queen.replay_jobs j
JOIN queen.queues q ON q.id = j.queue_id
WHERE j.state = 'running'
