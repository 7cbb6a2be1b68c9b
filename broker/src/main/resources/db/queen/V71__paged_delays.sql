-- No message of a paged-out partition falls due by its own delay after paged_due_micros. The column is null for a
-- partition without such messages, and for one in memory.
ALTER TABLE partitions ADD COLUMN paged_due_micros bigint;

CREATE INDEX partitions_by_due ON partitions (queue_id, paged_due_micros, name) WHERE paged_due_micros IS NOT NULL;
