-- Reads one row of queen_outbox_partitions for each partition. Unlike an equality, the range keeps the ORDER BY,
-- which no other index can serve.
SELECT place
FROM unnest(?::text[], ?::text[]) WITH ORDINALITY AS asked (queue, partition, place),
     LATERAL (SELECT FROM queen_outbox AS waiting
              WHERE sender = ? AND waiting.queue = asked.queue AND NOT set_aside
                AND waiting.partition BETWEEN asked.partition AND asked.partition
              ORDER BY waiting.partition LIMIT 1) AS found
