-- name: has_encrypted_queue
-- A target's secrets are always encrypted. The unique index on tenant and name.
SELECT EXISTS (SELECT FROM queen.queues WHERE tenant = ?
  AND (options ->> 'encryptionEnabled' = 'true' OR options #> '{target,settings}' IS NOT NULL));

-- name: stored
-- The tenant's single values that can be encrypted, by the indexes that its copy uses.
SELECT NULL::smallint AS codec, payload AS bytes FROM queen.dead_letters
WHERE queue_id IN (SELECT id FROM queen.queues WHERE tenant = current_setting('queen.tenant')::uuid)
UNION ALL
SELECT NULL, convert_to(options #>> '{target,settings,sealed}', 'UTF8') FROM queen.queues
WHERE tenant = current_setting('queen.tenant')::uuid AND options #> '{target,settings}' IS NOT NULL
UNION ALL
SELECT NULL, value FROM queen.entries WHERE tenant = current_setting('queen.tenant')::uuid;

-- name: stored_in_page
-- The frames of the session's page of partitions, which can be encrypted too. The argument gives the segments.
SELECT s.codec, s.frames AS bytes FROM (%s) s
UNION ALL
SELECT 0, frame FROM queen.open_messages
WHERE partition_id = ANY ((SELECT current_setting('queen.partitions')::bigint[])::bigint[]) AND frame IS NOT NULL;
