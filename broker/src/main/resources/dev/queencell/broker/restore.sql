-- name: has_table
-- A look-up in the catalog. The other statements here read whole tables, while no broker runs.
SELECT to_regclass(?) IS NOT NULL;

-- name: has_rows
-- A dump of the schema alone has no history.
SELECT EXISTS (SELECT FROM queen.flyway_schema_history);

-- name: segments
-- Those of queues with encryption, or with true those of all queues.
SELECT 'the queue ' || q.name AS place, s.codec, s.frames AS bytes
FROM queen.queues q
JOIN queen.partitions p ON p.queue_id = q.id
JOIN queen.segments s ON s.partition_id = p.id AND s.base_offset + s.message_count > p.first_offset
WHERE %s OR q.options ->> 'encryptionEnabled' = 'true';

-- name: dead_letters
SELECT 'a dead letter of the queue ' || q.name AS place, NULL AS codec, d.payload AS bytes
FROM queen.queues q
JOIN queen.dead_letters d ON d.queue_id = q.id
WHERE %s OR q.options ->> 'encryptionEnabled' = 'true';

-- name: stragglers
-- The copy of a frame is an uncompressed segment.
SELECT 'an open message of the queue ' || q.name AS place, 0 AS codec, o.frame AS bytes
FROM queen.queues q
JOIN queen.partitions p ON p.queue_id = q.id
JOIN queen.open_messages o ON o.partition_id = p.id AND o.frame IS NOT NULL
WHERE %s OR q.options ->> 'encryptionEnabled' = 'true';

-- name: targets
SELECT 'the target of the queue ' || name AS place, NULL AS codec,
  convert_to(options #>> '{target,settings,sealed}', 'UTF8') AS bytes
FROM queen.queues
WHERE options #> '{target,settings}' IS NOT NULL;

-- name: entries
-- Those that have not expired; a timer that is due is still to fire.
SELECT 'the stored state of kind ' || kind AS place, NULL AS codec, value AS bytes
FROM queen.entries
WHERE kind <> 'kv' OR due_at_micros IS NULL OR due_at_micros > extract(epoch FROM now()) * 1000000;

-- name: queue_count
SELECT count(*) FROM queen.queues;

-- name: message_count
SELECT coalesce(sum(s.base_offset + s.message_count - greatest(s.base_offset, p.first_offset)), 0)::bigint
FROM queen.queues q
JOIN queen.partitions p ON p.queue_id = q.id
JOIN queen.segments s ON s.partition_id = p.id AND s.base_offset + s.message_count > p.first_offset;

-- name: letter_count
SELECT count(*) FROM queen.dead_letters d JOIN queen.queues q ON q.id = d.queue_id;
