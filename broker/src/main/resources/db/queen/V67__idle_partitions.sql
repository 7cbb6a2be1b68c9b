-- While next_offset equals idle_offset, a partition has no work: any backlog in it is that of a replay, and counts
-- against no cap. The next message ends that without a write here.
ALTER TABLE partitions ADD COLUMN idle_offset bigint;
