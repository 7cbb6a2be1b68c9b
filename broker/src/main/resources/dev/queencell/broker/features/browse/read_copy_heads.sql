-- The stragglers of some partitions whose segments are gone, newest first; of several groups' copies one.
-- Scans the partitions' open messages by the primary key; frames are not read.
SELECT o.partition_id, o.message_offset, o.created_at_micros, min(o.group_id)
FROM unnest(?::bigint[], ?::bigint[]) AS p (partition_id, first_offset)
JOIN queen.open_messages o ON o.partition_id = ANY (ARRAY[p.partition_id]) AND o.message_offset < p.first_offset
WHERE o.frame IS NOT NULL AND o.created_at_micros >= ?
  AND (o.created_at_micros, o.partition_id, o.message_offset) < (?, ?, ?)
GROUP BY o.partition_id, o.message_offset, o.created_at_micros
ORDER BY o.created_at_micros DESC, o.partition_id DESC, o.message_offset DESC
LIMIT ?
