-- A straggler's copy of its frame; by primary key.
SELECT created_at_micros, frame FROM queen.open_messages
WHERE partition_id = ? AND group_id = ? AND message_offset = ? AND frame IS NOT NULL
