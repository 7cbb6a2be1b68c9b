-- Deletes the ended replay jobs of a tenant, except the newest (replay_jobs_queue).
DELETE FROM queen.replay_jobs
WHERE id = ANY (ARRAY(
  SELECT j.id
  FROM queen.queues q
  JOIN queen.replay_jobs j ON j.queue_id = q.id
  WHERE q.tenant = ? AND j.state <> 'running'
  ORDER BY j.ended_at DESC
  OFFSET ?))
