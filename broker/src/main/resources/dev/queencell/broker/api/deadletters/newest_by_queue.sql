-- A tenant's queues with the newest dead letters. Reads the first row of dead_letters_queue for each queue.
SELECT q.name, (extract(epoch FROM newest.failed_at) * 1000000)::bigint AS failed_at_micros
FROM queen.queues q
CROSS JOIN LATERAL (
  SELECT failed_at FROM queen.dead_letters WHERE queue_id = q.id ORDER BY failed_at DESC LIMIT 1
) newest
WHERE q.tenant = ?
ORDER BY newest.failed_at DESC
LIMIT ?
