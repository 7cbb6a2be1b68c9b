-- Each group's newest dead letter of one message (dead_letters_message).
SELECT DISTINCT ON (group_name) id, group_name AS "group", error
FROM queen.dead_letters
WHERE partition_id = ? AND message_offset = ?
ORDER BY group_name, failed_at DESC, id DESC
