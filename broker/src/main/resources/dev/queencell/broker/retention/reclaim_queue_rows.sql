-- Deletes rows of a queue that is gone from a table that has an index by queue; a bounded number in each of the
-- table's partitions. A ctid is unique only within one partition, so the queue is checked again; IS TRUE keeps the
-- planner from reading all rows of the queue for that.
DELETE FROM queen.%1$s
WHERE ctid = ANY (ARRAY(SELECT ctid FROM queen.%1$s WHERE queue_id = ?1 LIMIT ?2)) AND (queue_id = ?1) IS TRUE
