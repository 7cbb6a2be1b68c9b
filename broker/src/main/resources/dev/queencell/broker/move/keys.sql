-- name: has_encrypted_queue
-- The unique index on tenant and name.
SELECT EXISTS (SELECT FROM queen.queues WHERE tenant = ? AND options ->> 'encryptionEnabled' = 'true');

-- name: stored
-- All of the tenant that can be sealed, by the indexes that its copy uses. Frames have a codec; a single value has none.
-- The argument gives the segments.
WITH own_queues AS (
  SELECT id FROM queen.queues WHERE tenant = current_setting('queen.tenant')::uuid
), own_partitions AS (
  SELECT id FROM queen.partitions WHERE queue_id IN (SELECT id FROM own_queues)
)
SELECT s.codec, s.frames AS bytes FROM (%s) s
UNION ALL
SELECT 0, o.frame FROM own_partitions p JOIN queen.open_messages o ON o.partition_id = p.id AND o.frame IS NOT NULL
UNION ALL
SELECT NULL, payload FROM queen.dead_letters WHERE queue_id IN (SELECT id FROM own_queues)
UNION ALL
SELECT NULL, value FROM queen.entries WHERE tenant = current_setting('queen.tenant')::uuid;
