-- Deletes rows of a group that is gone, in some partitions or in its queue; a bounded number, by the index on that column.
DELETE FROM ONLY queen.%1$s
WHERE ctid = ANY (ARRAY(SELECT ctid FROM queen.%1$s WHERE group_id = ? AND %2$s = ANY (?) LIMIT ?))
