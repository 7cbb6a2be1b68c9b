-- Reads one row of queen_outbox_waiting for each queue, however long its backlog is.
WITH RECURSIVE head AS (
  (SELECT queue, retry_at FROM queen_outbox
   WHERE sender = :sender AND NOT set_aside
   ORDER BY queue, id LIMIT 1)
  UNION ALL
  SELECT later.* FROM head, LATERAL (
    SELECT queue, retry_at FROM queen_outbox
    WHERE sender = :sender AND NOT set_aside AND queue > head.queue
    ORDER BY queue, id LIMIT 1) AS later
)
SELECT queue FROM head WHERE retry_at IS NULL OR retry_at <= clock_timestamp()
