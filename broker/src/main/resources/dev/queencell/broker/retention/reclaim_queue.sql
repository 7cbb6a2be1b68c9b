-- A deleted queue that may still have rows.
SELECT queue_id FROM queen.queue_reclaims ORDER BY queue_id LIMIT 1
