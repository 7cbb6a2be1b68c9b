-- A new replay job, or its progress; by primary key.
INSERT INTO queen.replay_jobs AS j
  (id, queue_id, group_name, signature, error_contains, failed_before, to_queue, per_second, total, last_failed_at, last_id,
  created_at, state, moved, skipped, passed_failed_at, passed_id, error, ended_at, generation)
VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?,
  coalesce((SELECT generation FROM queen.replay_jobs WHERE id = ? ORDER BY generation DESC LIMIT 1), 0))
ON CONFLICT (id, generation) DO UPDATE
SET state = excluded.state, moved = excluded.moved, skipped = excluded.skipped,
  passed_failed_at = excluded.passed_failed_at, passed_id = excluded.passed_id, error = excluded.error,
  ended_at = excluded.ended_at, generation = queen.next_generation(j.generation, j.ctid)
