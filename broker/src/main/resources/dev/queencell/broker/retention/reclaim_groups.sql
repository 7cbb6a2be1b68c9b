-- name: next_queue
-- The queue of the oldest deleted group, except for some queues. Primary key.
SELECT queue_id FROM queen.group_reclaims WHERE queue_id <> ALL (?::bigint[]) ORDER BY group_id LIMIT 1;

-- name: of_queue
-- Reads the primary key; the table holds only the groups that wait for this.
SELECT group_id FROM queen.group_reclaims WHERE queue_id = ? ORDER BY group_id LIMIT ?;

-- name: rows
-- Deletes rows of deleted groups, in some partitions or in their queue; a bounded number, by the index on that column.
DELETE FROM ONLY queen.%1$s
WHERE ctid = ANY (ARRAY(SELECT ctid FROM queen.%1$s WHERE group_id = ANY (?::bigint[]) AND %2$s = ANY (?) LIMIT ?));

-- name: done
DELETE FROM queen.group_reclaims WHERE group_id = ANY (?::bigint[]);
