-- name: read
-- By primary key.
SELECT ranges FROM queen.key_marks WHERE partition_id = ?;

-- name: write
-- By primary keys; locks the mark, which only this session writes. A deleted partition gets no row.
INSERT INTO queen.key_marks (partition_id, next_offset, newest_at_micros, ranges)
SELECT id, 0, 0, ? FROM queen.partitions WHERE id = ?
ON CONFLICT (partition_id) DO UPDATE SET ranges = excluded.ranges;
