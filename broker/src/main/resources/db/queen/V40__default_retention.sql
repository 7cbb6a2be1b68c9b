-- The default retention of each tenant's plan, as a proxy last named it. A timer may make a queue after a restart, and
-- before any request names the plan again. No row: no default.
CREATE TABLE default_retentions (
  tenant uuid PRIMARY KEY,
  seconds integer NOT NULL
);

-- The name of a deleted queue is removed with age. Names that are there already get a whole period from now on.
ALTER TABLE deleted_queue_names ADD COLUMN deleted_at timestamptz NOT NULL DEFAULT now();
CREATE INDEX deleted_queue_names_age ON deleted_queue_names (deleted_at);
