--   last_due_micros        No message with a long delay falls due after this time. Null means unknown, for the
--                          partitions that are older than the column. A page-out resets it to paged_orphaned_micros, or 0.
--   paged_due_micros       When the delayed backlog of a paged-out partition falls due; null without such a backlog.
--   paged_orphaned_micros  When the queue's last group was deleted, if the paged-out partition had a running delay then.
ALTER TABLE partitions ADD COLUMN last_due_micros bigint, ADD COLUMN paged_orphaned_micros bigint;
ALTER TABLE partitions ALTER last_due_micros SET DEFAULT 0;

UPDATE partitions SET last_due_micros = paged_due_micros, paged_orphaned_micros = paged_due_micros, paged_due_micros = NULL
WHERE paged_due_micros IS NOT NULL;

CREATE INDEX partitions_by_orphaning ON partitions (queue_id, paged_orphaned_micros, name) WHERE paged_orphaned_micros IS NOT NULL;
