-- By primary key. The queue's other rows become unreachable, and retention deletes them later.
WITH gone AS (DELETE FROM queen.queues WHERE id = ANY (?) RETURNING id)
INSERT INTO queen.queue_reclaims (queue_id) SELECT id FROM gone
