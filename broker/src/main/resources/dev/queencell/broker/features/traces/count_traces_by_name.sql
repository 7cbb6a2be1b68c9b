SELECT count(*) FROM queen.trace_names
WHERE tenant = ? AND name = ? AND queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
