-- The other brokers on a cell's database; any of them may be the owner.
ALTER TABLE cells ADD COLUMN standby_urls text[] NOT NULL DEFAULT '{}';
CREATE INDEX clusters_cell ON clusters (cell_id);

-- A cluster's way to another cell; Mover describes the states. The id is the time of the beginning in
-- microseconds, so that it also grows over a restore: brokers refuse the steps of an older move. No foreign
-- key to the cluster: a move cleans up after a tenant that is deleted meanwhile.
CREATE TABLE moves (
  id                 bigint      PRIMARY KEY,
  cluster_id         uuid        NOT NULL,
  slug               text        NOT NULL,
  tenant_id          uuid        NOT NULL,
  broker_tenant_uuid uuid        NOT NULL,
  source             text        NOT NULL REFERENCES cells (slug),
  target             text        NOT NULL REFERENCES cells (slug),
  max_seconds        integer     NOT NULL,
  drop_ephemeral     boolean     NOT NULL,
  state              text        NOT NULL DEFAULT 'waiting' CHECK (state IN
                       ('waiting', 'copying', 'switched', 'releasing', 'done', 'undoing', 'discarding', 'undone')),
  copied             jsonb,
  undone_because     text,
  last_error         text,
  next_attempt_at    timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX moves_cluster ON moves (cluster_id, id);
CREATE INDEX moves_due ON moves (next_attempt_at) WHERE state NOT IN ('done', 'undone');
