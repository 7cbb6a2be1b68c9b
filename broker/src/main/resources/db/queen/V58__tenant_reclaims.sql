-- Tenants that were deleted or have moved away, until retention has deleted their last rows. Each repetition of a
-- deletion raises the revision, since it may have left further rows.
CREATE TABLE tenant_reclaims (
  tenant uuid PRIMARY KEY,
  revision bigint NOT NULL DEFAULT 0,
  deleted_at timestamptz NOT NULL DEFAULT now(),
  last_error text
);
CREATE INDEX tenant_reclaims_age ON tenant_reclaims (deleted_at);
