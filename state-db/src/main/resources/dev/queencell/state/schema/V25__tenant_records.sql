ALTER TABLE sign_up ADD COLUMN service_name text;

-- Each text that the sign-up's terms have had; an empty text stands for no terms.
CREATE TABLE terms_versions (
  since timestamptz PRIMARY KEY,
  text  text        NOT NULL
);

-- A tenant has accepted the version that was in force at terms_accepted_at.
ALTER TABLE tenants
  ADD COLUMN terms_accepted_at timestamptz,
  ADD COLUMN terms_accepted_by text;

-- billing_contacts are the addresses of the tenant's admins at its deletion.
ALTER TABLE deleted_clusters
  ADD COLUMN billing_contacts  text[] NOT NULL DEFAULT '{}',
  ADD COLUMN closed_by         text,
  ADD COLUMN terms_accepted_at timestamptz,
  ADD COLUMN terms_accepted_by text;

-- The audit trail knows the earlier terms and sign-ups.
INSERT INTO terms_versions
SELECT at, coalesce(meta ->> 'terms', '') FROM operations WHERE action = 'sign_up_set'
UNION ALL
SELECT now(), terms FROM sign_up WHERE terms IS NOT NULL
ON CONFLICT DO NOTHING;

UPDATE tenants t
SET terms_accepted_at = o.at, terms_accepted_by = (SELECT email FROM users WHERE id = o.actor_id::uuid)
FROM operations o
WHERE o.action = 'signed_up' AND o.tenant_id = t.id;
