-- The cause of a dead letter: its error without ids and numbers. Stored, so that counting and filtering by cause
-- run no regular expression.
ALTER TABLE dead_letters ADD COLUMN signature text NOT NULL GENERATED ALWAYS AS (
  left(regexp_replace(
    regexp_replace(error, '[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}', '<id>', 'g'),
    '[0-9]+', '<n>', 'g'), 300)
) STORED;

-- A replay of many dead letters. In the order of (failed_at, id) the job has passed the letters up to passed_*, and
-- ends with last_*. The commit that moves letters also writes this row.
CREATE TABLE replay_jobs (
  id uuid PRIMARY KEY,
  queue_id bigint NOT NULL,
  group_name text,
  signature text,
  failed_before timestamptz,
  to_queue text,
  per_second integer NOT NULL,
  total bigint NOT NULL,
  last_failed_at timestamptz NOT NULL,
  last_id uuid NOT NULL,
  created_at timestamptz NOT NULL,
  state text NOT NULL CHECK (state IN ('running', 'done', 'stopped', 'failed')),
  moved bigint NOT NULL,
  skipped bigint NOT NULL,
  passed_failed_at timestamptz NOT NULL,
  passed_id uuid NOT NULL,
  error text,
  ended_at timestamptz
) WITH (fillfactor = 50);
CREATE INDEX replay_jobs_queue ON replay_jobs (queue_id);
