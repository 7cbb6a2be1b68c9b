-- The last move of a tenant to or from this cell. The broker serves a tenant without a row, or in the state 'here'.
CREATE TABLE tenant_moves (
  tenant uuid PRIMARY KEY,
  move bigint NOT NULL,
  state text NOT NULL CHECK (state IN ('here', 'leaving', 'gone', 'expected', 'arrived'))
);

-- The ids that a partition had in other cells: consumers acknowledge under the id of their pop.
CREATE TABLE former_partitions (
  tenant uuid NOT NULL,
  former_id uuid NOT NULL,
  partition_id uuid NOT NULL,
  expires_at timestamptz NOT NULL,
  PRIMARY KEY (tenant, former_id)
);
