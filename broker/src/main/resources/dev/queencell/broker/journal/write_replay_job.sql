-- A new replay job, or its progress; by primary key.
INSERT INTO queen.replay_jobs
  (id, queue_id, group_name, signature, failed_before, to_queue, per_second, total, last_failed_at, last_id,
  created_at, state, moved, skipped, passed_failed_at, passed_id, error, ended_at)
VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
ON CONFLICT (id) DO UPDATE
SET state = excluded.state, moved = excluded.moved, skipped = excluded.skipped,
  passed_failed_at = excluded.passed_failed_at, passed_id = excluded.passed_id, error = excluded.error,
  ended_at = excluded.ended_at
