-- Before which instant every segment is counted in partitions.next_offset. Of several marks (see migration V12)
-- the oldest counts; without a mark segments may be of any age.
SELECT coalesce(min(created_at_micros), 0) FROM queen.checkpoints
