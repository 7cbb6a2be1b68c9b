-- How far a partition's keys since an instant are indexed; by primary key.
SELECT next_offset, newest_at_micros FROM queen.key_marks WHERE partition_id = ? AND since_micros <= ?
