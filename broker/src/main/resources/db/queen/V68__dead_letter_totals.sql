-- The row of partition -1 has the sums of its whole queue, so that a load reads no row of a paged-out partition.
INSERT INTO dead_letter_sums
SELECT queue_id, -1, sum(letters), sum(bytes) FROM dead_letter_sums GROUP BY queue_id
ON CONFLICT DO NOTHING;
