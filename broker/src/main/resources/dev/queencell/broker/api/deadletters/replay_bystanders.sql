-- The groups that would get a replayed message without having a dead letter of it, for the dead letters between two
-- positions (dead_letters_queue, dead_letters_message). A subscriber reads every partition, and any other group those
-- in which it has a cursor. The last two parameters are the destination partition, or null for each letter's own,
-- and the ids that a search has found, or null.
WITH copies AS (
  SELECT DISTINCT d.partition_id, ARRAY(
    SELECT s.group_name FROM queen.dead_letters s
    WHERE (s.partition_id, s.message_offset) = (d.partition_id, d.message_offset)
  ) AS failed
  FROM queen.dead_letters d
  WHERE d.queue_id = ?1 AND (?2::text IS NULL OR d.group_name = ?2) AND (?3::text IS NULL OR d.signature = ?3)
    AND (?9::uuid[] IS NULL OR d.id = ANY (?9))
    AND d.group_name <> '__timer__'
    AND (d.failed_at, d.id) >= (?4, ?5) AND (d.failed_at, d.id) <= (?6, ?7)
    -- Spares a queue with one group the search for siblings.
    AND d.group_name <> ANY (ARRAY(SELECT name FROM queen.groups WHERE queue_id = ?1))
)
SELECT g.name
FROM queen.groups g
WHERE g.queue_id = ?1 AND g.registered AND EXISTS (SELECT FROM copies c WHERE g.name <> ALL (c.failed))
UNION
SELECT g.name
FROM copies c
LEFT JOIN queen.partitions own ON own.id = c.partition_id
JOIN queen.partitions p ON p.queue_id = ?1 AND p.name = coalesce(?8::text, own.name, 'Default')
JOIN queen.cursors k ON k.partition_id = p.id
JOIN queen.groups g ON g.id = k.group_id
WHERE g.queue_id = ?1 AND NOT g.registered AND g.name <> ALL (c.failed)
ORDER BY name
