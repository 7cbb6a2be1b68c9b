-- name: inventories
-- By primary key.
SELECT tenant, inventory FROM queen.absent_tenants WHERE tenant = ANY (?::uuid[]);

-- name: delete_queues
-- A range of the index on the queues' names. Retention deletes the rows under the queues in the background.
WITH gone AS (DELETE FROM queen.queues WHERE tenant = ? RETURNING id)
INSERT INTO queen.queue_reclaims (queue_id) SELECT id FROM gone;
