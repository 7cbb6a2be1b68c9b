-- The limits of each tenant that has queues or timers, as a proxy last named them; see TenantLimits.
CREATE TABLE tenant_limits (
  tenant uuid PRIMARY KEY,
  limits jsonb NOT NULL
);

INSERT INTO tenant_limits SELECT tenant, jsonb_build_object('default_retention_seconds', seconds) FROM default_retentions;
DROP TABLE default_retentions;
