-- A message of a shared or ordered queue that a group has been handed, or has set aside, and has not completed.
-- The cursors of such a queue keep the highest offset handed out in lease_end. Times are those of the message clock.
CREATE TABLE open_messages (
  partition_id bigint NOT NULL,
  group_id bigint NOT NULL,
  message_offset bigint NOT NULL,
  -- The key of its transaction id, by which an acknowledgement finds it.
  key_high bigint NOT NULL,
  key_low bigint NOT NULL,
  created_at_micros bigint NOT NULL,
  opened_at_micros bigint NOT NULL,
  -- Its last lease; zero for none.
  lease_high bigint NOT NULL,
  lease_low bigint NOT NULL,
  leased_at_micros bigint NOT NULL,
  -- The end of its lease, or else of its wait.
  due_at_micros bigint NOT NULL,
  first_delivered_micros bigint NOT NULL,
  deliveries integer NOT NULL,
  failures integer NOT NULL,
  leased boolean NOT NULL,
  -- A straggler's copy of its frame, so that its segment may go.
  frame bytea,
  PRIMARY KEY (partition_id, group_id, message_offset)
) WITH (
  fillfactor = 80, vacuum_truncate = off,
  autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000
);

-- The recent deliveries, under partitionRate.
ALTER TABLE cursors ADD COLUMN rate_log bytea;
