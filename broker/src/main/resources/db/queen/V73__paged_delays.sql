-- paged_last_due_micros is the last_due_micros of a paged-out partition with a job that a seek or an inheritance can
-- bring back before it is due. It is null for any other partition.
ALTER TABLE partitions RENAME COLUMN paged_orphaned_micros TO paged_last_due_micros;

ALTER INDEX partitions_by_orphaning RENAME TO partitions_by_last_due;
