-- The first argument of a statement is a table, the second its column of time, the third the tier's fold.

-- name: settings
-- The wait for a lock is shorter than deadlock_timeout, so this session gives way in a deadlock. A crash that loses
-- a commit undoes both its sums and its deletions, so no lock is held while a disk or a standby is waited for.
SET lock_timeout = '500ms'; SET statement_timeout = '600s'; SET synchronous_commit = off;
SET enable_seqscan = off; SET jit = off; SET default_transaction_isolation = 'read committed';

-- name: extent
-- Both ends of a range of the index on time.
SELECT min(%2$s), max(%2$s) FROM %1$s WHERE %2$s >= ? AND %2$s < ?;

-- name: has_rows_from
-- One probe of the index on time.
SELECT min(%2$s) IS NOT NULL FROM %1$s WHERE %2$s >= ?;

-- name: stop_writers
-- Readers go on. Writers to the other slots don't wait.
LOCK %1$s IN SHARE ROW EXCLUSIVE MODE;

-- name: fold
-- A range of the index on time.
WITH due AS (SELECT * FROM %1$s WHERE %2$s >= ? AND %2$s < ?)
%3$s

-- name: truncate
-- Readers of the series wait from here to the commit, and then take a snapshot that has the sums.
TRUNCATE %1$s;

-- name: delete_some
-- The oldest rows of a range of the index on time; locks only them.
WITH due AS (
  DELETE FROM %1$s
  WHERE ctid = ANY (ARRAY(SELECT ctid FROM %1$s WHERE %2$s >= ? AND %2$s < ? ORDER BY %2$s LIMIT ?))
  RETURNING *
)
%3$s

-- name: discard
SELECT count(*) FROM due;
