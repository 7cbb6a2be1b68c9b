--   last_due_micros        No message with a long delay falls due after this time. A page-out resets it to
--                         paged_orphaned_micros, or 0.
--   paged_due_micros       When the delayed backlog of a paged-out partition falls due; null without such a backlog.
--   paged_orphaned_micros  When the queue's last group was deleted, if the paged-out partition had a running delay then.
ALTER TABLE partitions ADD COLUMN last_due_micros bigint NOT NULL DEFAULT 0, ADD COLUMN paged_orphaned_micros bigint;

-- The due times of the stored messages are unknown, so assume the longest delay, a year, and a day for the clock.
UPDATE partitions
SET last_due_micros = greatest(newest_at_micros, (extract(epoch FROM now()) * 1000000)::bigint) + 366 * 86400000000
WHERE paged_epoch IS NULL AND queue_id IN (SELECT id FROM queues WHERE options ->> 'delaysMessages' = 'true');

UPDATE partitions SET last_due_micros = paged_due_micros, paged_orphaned_micros = paged_due_micros, paged_due_micros = NULL
WHERE paged_due_micros IS NOT NULL;

CREATE INDEX partitions_by_orphaning ON partitions (queue_id, paged_orphaned_micros, name) WHERE paged_orphaned_micros IS NOT NULL;
