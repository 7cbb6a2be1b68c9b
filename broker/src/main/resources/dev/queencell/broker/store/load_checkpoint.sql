-- Before which instant every segment is counted in partitions.next_offset. Format 1 may hold several marks, of which
-- the oldest counts; without a mark segments may be of any age.
SELECT coalesce(min(created_at_micros), 0) FROM queen.checkpoints
