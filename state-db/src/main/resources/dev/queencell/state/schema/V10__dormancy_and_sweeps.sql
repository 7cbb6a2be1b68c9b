-- Dormancy. NULL is unlimited, so no plan warns or removes until the operator sets these.
ALTER TABLE plans
  ADD COLUMN max_idle_days    bigint,
  ADD COLUMN max_dormant_days bigint;

-- dormant_since is when the tenant was warned, and removal_at the date that the warning named.
-- warning_mailed tells that the SMTP server has taken a mail with that warning.
ALTER TABLE tenants
  ADD COLUMN dormant_since  timestamptz,
  ADD COLUMN removal_at     timestamptz,
  ADD COLUMN warning_mailed boolean NOT NULL DEFAULT false;

-- An account that a link has made is deleted some time after it has lost its last role.
ALTER TABLE users
  ADD COLUMN made_by_link boolean NOT NULL DEFAULT false,
  ADD COLUMN role_lost_at timestamptz;

-- A caller that has brought a key's hash may send the hash again. The row of such a key outlives its revocation,
-- so that the repetition is refused. The keys that exist may all be of that kind.
ALTER TABLE api_keys ADD COLUMN hash_brought boolean NOT NULL DEFAULT true;
ALTER TABLE api_keys ALTER COLUMN hash_brought SET DEFAULT false;

-- The sweeps walk these from their oldest ends.
CREATE INDEX users_role_lost ON users (role_lost_at) WHERE role_lost_at IS NOT NULL;
CREATE INDEX api_keys_revoked ON api_keys (revoked_at) WHERE revoked_at IS NOT NULL AND NOT hash_brought;
CREATE INDEX outbox_created ON outbox (created_at);
CREATE INDEX links_expiry ON links (expires_at);
CREATE INDEX deleted_clusters_deleted ON deleted_clusters (deleted_at);
CREATE INDEX moves_finished ON moves (next_attempt_at) WHERE state IN ('done', 'undone');
CREATE INDEX queues_deleted ON queues (deleted_at) WHERE deleted_at IS NOT NULL;
