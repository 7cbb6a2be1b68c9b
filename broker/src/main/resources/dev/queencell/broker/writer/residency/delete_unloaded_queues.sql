-- A range of the index on the queues' names. Retention deletes the rows under the queues in the background.
WITH gone AS (DELETE FROM queen.queues WHERE tenant = ? RETURNING id)
INSERT INTO queen.queue_reclaims (queue_id) SELECT id FROM gone
