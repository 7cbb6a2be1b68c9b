-- A paged-out partition is in its rows alone: a load leaves it out, and its row has no lag. The paged_ columns are null
-- for all other partitions. They repeat times that checkpoints change, so that a checkpoint changes no indexed column.
--   paged_epoch           the queue's epoch at that moment; see PagedOut in the broker
--   paged_written_micros  its last message, or else its creation
--   paged_oldest_micros   its oldest message; null while it is empty
--   paged_used_micros     its last write, delivery or acknowledgement
-- The broker merges lists of names with those in its memory, so names sort by their bytes in any database.
ALTER TABLE partitions
  ALTER name TYPE text COLLATE "C",
  ADD COLUMN paged_epoch bigint,
  ADD COLUMN paged_written_micros bigint,
  ADD COLUMN paged_oldest_micros bigint,
  ADD COLUMN paged_used_micros bigint;

-- Without deduplication, a scan can mark each dead entry on its own.
CREATE INDEX partitions_loaded ON partitions (queue_id) WITH (deduplicate_items = off) WHERE paged_epoch IS NULL;
CREATE INDEX partitions_by_write ON partitions (queue_id, paged_written_micros, name) WHERE paged_written_micros IS NOT NULL;
CREATE INDEX partitions_by_oldest ON partitions (queue_id, paged_oldest_micros, name) WHERE paged_oldest_micros IS NOT NULL;
CREATE INDEX partitions_by_use ON partitions (queue_id, paged_used_micros, name)
  WHERE paged_used_micros IS NOT NULL AND paged_oldest_micros IS NULL;

-- One row for each queue that has paged out a partition: the sums of those partitions, and the seeks, subscriptions and
-- purges that they have yet to see. The times of the state stand apart, so that a move can shift them.
CREATE TABLE paged_queues (
  queue_id bigint NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  state bytea NOT NULL,
  times bigint[] NOT NULL,
  PRIMARY KEY (queue_id, generation) WITH (deduplicate_items = off)
) WITH (fillfactor = 50, vacuum_truncate = off);
