-- A commit that changes many cursors appends one row here, and leaves their rows in cursors to the next checkpoint,
-- which empties this table. A new owner applies what is left before it serves. stamp is the commit's time by the
-- message clock; the class CursorLog has the format of the bytes.
CREATE TABLE cursor_log (
  stamp bigint PRIMARY KEY,
  logged_at timestamptz NOT NULL DEFAULT now(),
  cursors bytea NOT NULL
) WITH (
  toast_tuple_target = 8160, vacuum_truncate = off,
  autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  toast.autovacuum_vacuum_scale_factor = 0, toast.autovacuum_vacuum_threshold = 1000
);
ALTER TABLE cursor_log ALTER COLUMN cursors SET STORAGE EXTERNAL;
