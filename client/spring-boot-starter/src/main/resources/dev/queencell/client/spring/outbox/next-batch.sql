-- Reads queen_outbox_waiting. A queue that is held back is probed with its first row alone,
-- because finding the culprit of a refused batch takes many requests.
WITH oldest AS (
  SELECT * FROM queen_outbox
  WHERE sender = :sender AND queue = :queue AND NOT set_aside
  ORDER BY id LIMIT :rowsMax
), placed AS (
  SELECT *,
         row_number() OVER by_id AS place,
         sum(octet_length(payload::text)) OVER by_id AS bytes,
         first_value(retry_at) OVER by_id AS held_until
  FROM oldest WINDOW by_id AS (ORDER BY id)
)
SELECT id, queue, partition, transaction_id, payload, headers,
       ceil(greatest(extract(epoch FROM due_at - clock_timestamp()), 0))::bigint AS delay_seconds
FROM placed
WHERE CASE WHEN held_until IS NULL THEN place = 1 OR bytes <= :bytesMax
           ELSE place = 1 AND held_until <= clock_timestamp() END
ORDER BY id
