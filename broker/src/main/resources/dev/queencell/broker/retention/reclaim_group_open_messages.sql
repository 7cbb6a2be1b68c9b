-- A bounded number, by primary key.
DELETE FROM queen.open_messages
WHERE ctid = ANY (ARRAY(SELECT ctid FROM queen.open_messages WHERE group_id = ? AND partition_id = ANY (?) LIMIT ?))
