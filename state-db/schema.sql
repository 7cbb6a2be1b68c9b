-- The current schema, generated from the migrations. It is for reading, and can't be run:
-- name_{0..5} stands for six partitions, and (...) for a long expression that is in a migration.
-- You can edit the comments below this header, and the order of the tables; regenerating keeps them.
-- After changing a migration, run: tests/one.sh StateSchemaFileIT -Dqueencell.regenerate

-- The tenant state: who may use which cluster, under which plan and with which keys, and how much each has used. A
-- column named slot is the number of the child table that holds the row; see the function slot_of.
CREATE SCHEMA queen_proxy;

-- A customer, who owns clusters and user accounts.
CREATE TABLE tenants (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  slug text NOT NULL,
  name text NOT NULL,
  status text NOT NULL DEFAULT 'active',
  created_at timestamptz NOT NULL DEFAULT now(),
  -- Why the operator has set the status, in words for the tenant.
  status_reason text,
  -- The tenant was closed, so its row is deleted at the end of its purge.
  closed boolean NOT NULL DEFAULT false,
  -- When the tenant was warned that it is dormant. removal_at is the date that the warning named.
  dormant_since timestamptz,
  removal_at timestamptz,
  warning_mailed boolean NOT NULL DEFAULT false,
  closed_at timestamptz,
  -- The address of the admin who closed the tenant; null if it was closed for dormancy.
  closed_by text,
  -- Until this time a closed tenant is suspended, and can be reopened with status_before_closing.
  deletion_at timestamptz,
  status_before_closing text,
  closing_mailed boolean NOT NULL DEFAULT false,
  reopened_at timestamptz,
  -- The tenant has accepted the row of terms_versions that was in force at this time.
  terms_accepted_at timestamptz,
  terms_accepted_by text,
  PRIMARY KEY (id),
  CONSTRAINT tenants_slug_key UNIQUE (slug),
  CONSTRAINT tenants_slug_check CHECK (slug ~ '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'),
  CONSTRAINT tenants_status_check CHECK (status = ANY (ARRAY['active', 'grace', 'suspended', 'deleting']))
);
CREATE INDEX tenants_deletion ON tenants (deletion_at) WHERE deletion_at IS NOT NULL;
CREATE CONSTRAINT TRIGGER announce AFTER UPDATE OF status ON tenants DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('tenant');
ALTER TABLE tenants ENABLE ALWAYS TRIGGER announce;

-- A tenant's namespace of queues, which lives on one cell and has one plan.
CREATE TABLE clusters (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  slug text NOT NULL,
  tenant_id uuid NOT NULL,
  cell_id uuid NOT NULL,
  plan_id uuid NOT NULL,
  -- The id by which the broker knows the cluster: the columns named tenant in broker/schema.sql.
  broker_tenant_uuid uuid NOT NULL DEFAULT gen_random_uuid(),
  status text NOT NULL DEFAULT 'active',
  -- The limits in which the cluster differs from its plan.
  limit_overrides jsonb,
  created_at timestamptz NOT NULL DEFAULT now(),
  status_reason text,
  -- The origin of a cluster that was restored from a backup.
  restored jsonb,
  -- A restored cluster raises no incident, alert or storage notice until it is first unblocked.
  muted boolean NOT NULL DEFAULT false,
  PRIMARY KEY (id),
  CONSTRAINT clusters_broker_tenant_uuid_key UNIQUE (broker_tenant_uuid),
  CONSTRAINT clusters_slug_key UNIQUE (slug),
  CONSTRAINT clusters_cell_id_fkey FOREIGN KEY (cell_id) REFERENCES cells(id),
  CONSTRAINT clusters_plan_id_fkey FOREIGN KEY (plan_id) REFERENCES plans(id),
  CONSTRAINT clusters_tenant_id_fkey FOREIGN KEY (tenant_id) REFERENCES tenants(id),
  CONSTRAINT clusters_slug_check CHECK (slug ~ '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'),
  CONSTRAINT clusters_status_check CHECK (status = ANY (ARRAY['active', 'push_blocked', 'suspended', 'deleting']))
);
CREATE INDEX clusters_cell ON clusters (cell_id);
CREATE INDEX clusters_muted ON clusters (slug) WHERE muted;
CREATE INDEX clusters_tenant ON clusters (tenant_id);
CREATE CONSTRAINT TRIGGER announce AFTER INSERT OR DELETE OR UPDATE ON clusters
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('cluster');
ALTER TABLE clusters ENABLE ALWAYS TRIGGER announce;

-- A broker with its database, on which clusters are placed.
CREATE TABLE cells (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  slug text NOT NULL,
  region text NOT NULL DEFAULT 'local',
  base_url text NOT NULL,
  class text NOT NULL DEFAULT 'shared',
  -- The secret with which proxies and this service call the broker.
  cell_secret text,
  status text NOT NULL DEFAULT 'active',
  -- The most clusters that are placed on the cell; null for no limit.
  capacity_slots integer,
  -- Unused, as is broker_version.
  used_slots integer,
  broker_version text,
  created_at timestamptz NOT NULL DEFAULT now(),
  -- The other brokers on the cell's database. Any of them may be the owner.
  standby_urls text[] NOT NULL DEFAULT '{}'::text[],
  -- When the last complete backup began.
  backed_up_at timestamptz,
  -- A running backup keeps this time in the future. Until then a drain begins no move from or to the cell.
  backing_up_until timestamptz,
  -- Whether one of the cell's brokers was healthy at the last probe; see CellProbes.
  responds boolean NOT NULL DEFAULT true,
  PRIMARY KEY (id),
  CONSTRAINT cells_slug_key UNIQUE (slug),
  CONSTRAINT cells_base_url_check CHECK (base_url ~~ 'http://%'),
  CONSTRAINT cells_class_check CHECK (class = ANY (ARRAY['shared', 'dedicated']))
);
CREATE CONSTRAINT TRIGGER announce AFTER UPDATE ON cells DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION announce_change('all');
ALTER TABLE cells ENABLE ALWAYS TRIGGER announce;

-- The limits and features of a plan. A null limit means unlimited.
CREATE TABLE plans (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  code text NOT NULL,
  cell_class text NOT NULL,
  max_req_per_sec bigint,
  req_burst bigint,
  max_msgs_per_sec bigint,
  msgs_burst bigint,
  max_queues bigint,
  max_partitions_per_queue bigint,
  max_parked_pops bigint,
  max_payload_bytes bigint,
  max_batch_items bigint,
  max_retained_bytes bigint,
  max_retention_seconds bigint,
  monthly_msgs_quota bigint,
  features jsonb NOT NULL DEFAULT '{"sqs": true}'::jsonb,
  max_groups bigint,
  max_connections bigint,
  max_bytes_per_sec bigint,
  max_message_groups bigint,
  max_open_messages bigint,
  max_idle_days bigint,
  max_dormant_days bigint,
  -- How long a new queue keeps its completed messages; null for ever.
  default_retention_seconds bigint,
  max_schedules bigint,
  max_target_calls bigint,
  PRIMARY KEY (id),
  CONSTRAINT plans_code_key UNIQUE (code),
  CONSTRAINT plans_cell_class_check CHECK (cell_class = ANY (ARRAY['shared', 'dedicated']))
);
CREATE CONSTRAINT TRIGGER announce AFTER UPDATE ON plans DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION announce_change('all');
ALTER TABLE plans ENABLE ALWAYS TRIGGER announce;

-- An API key of a cluster. It has either scopes or grants.
CREATE TABLE api_keys (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  cluster_id uuid NOT NULL,
  name text NOT NULL,
  -- The SHA-256 of the key. The key itself is never stored.
  key_hash text NOT NULL,
  scopes text[] NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(),
  last_used_at timestamptz,
  revoked_at timestamptz,
  -- A rotated key works until this time. replaced_by is its successor.
  expires_at timestamptz,
  replaced_by uuid,
  -- The caller has supplied key_hash. The row outlives the key's revocation, so that the same hash is refused.
  hash_brought boolean NOT NULL DEFAULT false,
  -- The address of the person who created the key in the console.
  created_by text,
  grants jsonb,
  PRIMARY KEY (id),
  CONSTRAINT api_keys_key_hash_key UNIQUE (key_hash),
  CONSTRAINT api_keys_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE,
  CONSTRAINT api_keys_key_hash_check CHECK (key_hash ~ '^[0-9a-f]{64}$'),
  CONSTRAINT api_keys_scopes_check CHECK ((cardinality(scopes) > 0) = (grants IS NULL)
    AND scopes <@ ARRAY['produce', 'consume', 'admin', 'read'])
);
CREATE INDEX api_keys_cluster ON api_keys (cluster_id, created_at, id);
CREATE INDEX api_keys_expiring ON api_keys (expires_at) WHERE expires_at IS NOT NULL AND revoked_at IS NULL;
CREATE INDEX api_keys_revoked ON api_keys (revoked_at) WHERE revoked_at IS NOT NULL AND NOT hash_brought;
CREATE CONSTRAINT TRIGGER announce AFTER INSERT OR DELETE OR UPDATE OF id, cluster_id, name, key_hash, scopes, grants,
    revoked_at, expires_at ON api_keys DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION announce_change('key');
ALTER TABLE api_keys ENABLE ALWAYS TRIGGER announce;
CREATE TRIGGER announce_truncate AFTER TRUNCATE ON api_keys FOR EACH STATEMENT EXECUTE FUNCTION announce_change('all');
ALTER TABLE api_keys ENABLE ALWAYS TRIGGER announce_truncate;

-- A person's account for the console.
CREATE TABLE users (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  tenant_id uuid NOT NULL,
  email text NOT NULL,
  password_hash text,
  is_operator boolean NOT NULL DEFAULT false,
  created_at timestamptz NOT NULL DEFAULT now(),
  -- When the password was last replaced, in milliseconds since 1970. That ended all earlier sessions.
  password_at_ms bigint NOT NULL DEFAULT 0,
  -- An invitation or sign-up has created the account, so it is deleted some time after it has lost its last role.
  made_by_link boolean NOT NULL DEFAULT false,
  role_lost_at timestamptz,
  -- How the address is known to be this person's: a mailed link was used, or the operator handed out the link or
  -- password. It is null after a link that was shown to a tenant's admin.
  verified_by text DEFAULT 'operator',
  -- The people who may have access to the account, because they saw its link or set its password, or have access to the
  -- account of somebody who did.
  link_seen_by uuid[] NOT NULL DEFAULT '{}'::uuid[],
  -- The latest sign-ins, newest first.
  sign_ins jsonb NOT NULL DEFAULT '[]'::jsonb,
  security_mail_day date,
  -- The mails about the account's password and second factor on security_mail_day.
  security_mails integer NOT NULL DEFAULT 0,
  -- The account has lost a role at some time, so it returns to a tenant only by accepting an invitation.
  was_removed boolean NOT NULL DEFAULT false,
  PRIMARY KEY (id),
  CONSTRAINT users_tenant_id_fkey FOREIGN KEY (tenant_id) REFERENCES tenants(id),
  CONSTRAINT operators_are_verified CHECK (verified_by IS NOT NULL OR NOT is_operator),
  CONSTRAINT users_verified_by_check CHECK (verified_by = ANY (ARRAY['mail', 'operator']))
);
CREATE INDEX users_operator ON users (email) WHERE is_operator;
CREATE INDEX users_role_lost ON users (role_lost_at) WHERE role_lost_at IS NOT NULL;
CREATE INDEX users_tenant ON users (tenant_id);
CREATE UNIQUE INDEX users_email ON users (email, tenant_id);
CREATE UNIQUE INDEX users_verified_email ON users (email) WHERE verified_by IS NOT NULL;
CREATE CONSTRAINT TRIGGER announce AFTER DELETE OR UPDATE OF is_operator ON users
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('operator');
ALTER TABLE users ENABLE ALWAYS TRIGGER announce;

-- A user's role in a cluster.
CREATE TABLE cluster_roles (
  user_id uuid NOT NULL,
  cluster_id uuid NOT NULL,
  role text NOT NULL,
  PRIMARY KEY (user_id, cluster_id),
  CONSTRAINT cluster_roles_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE,
  CONSTRAINT cluster_roles_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE,
  CONSTRAINT cluster_roles_role_check CHECK (role = ANY (ARRAY['admin', 'producer', 'consumer', 'viewer']))
);
CREATE INDEX cluster_roles_cluster ON cluster_roles (cluster_id);
CREATE CONSTRAINT TRIGGER announce AFTER INSERT OR DELETE OR UPDATE ON cluster_roles
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('of_cluster');
ALTER TABLE cluster_roles ENABLE ALWAYS TRIGGER announce;

-- A user's TOTP secret, which applies once a first code has confirmed it.
CREATE TABLE second_factors (
  user_id uuid NOT NULL,
  secret text NOT NULL,
  confirmed boolean NOT NULL DEFAULT false,
  -- The time step of the last accepted code, so that no code works twice.
  last_step bigint NOT NULL DEFAULT 0,
  -- The SHA-256 of each unused recovery code.
  recovery_hashes text[] NOT NULL DEFAULT '{}'::text[],
  PRIMARY KEY (user_id),
  CONSTRAINT second_factors_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE
);

-- A user's identity at a sign-in provider. The service reads this table, but never writes it.
CREATE TABLE identities (
  user_id uuid NOT NULL,
  provider text NOT NULL,
  provider_id text NOT NULL,
  verified boolean NOT NULL DEFAULT false,
  PRIMARY KEY (provider, provider_id),
  CONSTRAINT identities_user_id_fkey FOREIGN KEY (user_id) REFERENCES users(id) ON DELETE CASCADE,
  CONSTRAINT identities_provider_check CHECK (provider = ANY (ARRAY['local', 'google', 'github']))
);
CREATE INDEX identities_user ON identities (user_id);

-- The ids of console session tokens that were revoked, until the tokens expire.
CREATE TABLE revoked_tokens (
  jti text NOT NULL,
  expires_at timestamptz NOT NULL,
  PRIMARY KEY (jti)
);
CREATE INDEX revoked_tokens_expiry ON revoked_tokens (expires_at);
CREATE CONSTRAINT TRIGGER announce AFTER INSERT ON revoked_tokens DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('session');
ALTER TABLE revoked_tokens ENABLE ALWAYS TRIGGER announce;

-- A one-time link for an invitation, a password reset or a sign-up. The table has no foreign keys, because a row counts
-- towards the daily limits even after its tenant or account is deleted.
CREATE TABLE links (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  kind text NOT NULL,
  email text NOT NULL,
  -- The address without the variations that reach the same person.
  mailbox text NOT NULL,
  tenant_id uuid,
  cluster_id uuid,
  role text,
  -- The user who has asked for the link. If client is null too, the admin token was used.
  issued_by uuid,
  -- The network of a requester who was not signed in.
  client text,
  token_hash text,
  ended boolean NOT NULL DEFAULT false,
  created_at timestamptz NOT NULL DEFAULT now(),
  expires_at timestamptz NOT NULL,
  -- Null for a link that is only mailed.
  shown_to text,
  -- The account of a reset link.
  user_id uuid,
  -- The outcome of the last attempt to mail the link; null before any attempt.
  mail_status text,
  PRIMARY KEY (id),
  CONSTRAINT links_token_hash_key UNIQUE (token_hash),
  CONSTRAINT links_kind_check CHECK (kind = ANY (ARRAY['invitation', 'reset', 'sign_up'])),
  CONSTRAINT links_mail_status_check CHECK (mail_status = ANY (ARRAY['sent', 'retrying', 'rejected', 'dropped'])),
  CONSTRAINT links_shown_to_check CHECK (shown_to = ANY (ARRAY['admin', 'operator']))
);
CREATE INDEX links_client ON links (client) WHERE client IS NOT NULL;
CREATE INDEX links_expiry ON links (expires_at);
CREATE INDEX links_issuer ON links (issued_by) WHERE NOT ended;
CREATE INDEX links_mailbox ON links (mailbox);
CREATE INDEX links_tenant ON links (tenant_id);

-- The tokens of a link's earlier mails. A mail that timed out may have been delivered, so its token stays valid.
CREATE TABLE link_tokens (
  token_hash text NOT NULL,
  link_id uuid NOT NULL,
  PRIMARY KEY (token_hash),
  CONSTRAINT link_tokens_link_id_fkey FOREIGN KEY (link_id) REFERENCES links(id) ON DELETE CASCADE
);
CREATE INDEX link_tokens_link ON link_tokens (link_id);

-- One row with the settings for self-service sign-up.
CREATE TABLE sign_up (
  only_row boolean NOT NULL DEFAULT true,
  mode text NOT NULL DEFAULT 'off',
  plan text NOT NULL DEFAULT 'free',
  per_day integer NOT NULL DEFAULT 100,
  contact text,
  terms text,
  -- The hash of the invitation code.
  code_hash text,
  service_name text,
  PRIMARY KEY (only_row),
  CONSTRAINT sign_up_mode_check CHECK (mode = ANY (ARRAY['off', 'code', 'open'])),
  CONSTRAINT sign_up_only_row_check CHECK (only_row)
);

-- Each version of the terms of service. An empty text means no terms.
CREATE TABLE terms_versions (
  since timestamptz NOT NULL,
  text text NOT NULL,
  PRIMARY KEY (since)
);

-- The change feed, which proxies poll to invalidate their caches. A transaction writes its rows last, under an advisory
-- lock, so that seq is in commit order and a reader never skips a row that commits late.
CREATE TABLE changes (
  seq bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  at timestamptz NOT NULL DEFAULT now(),
  kind text NOT NULL,
  cluster_id uuid,
  cluster_slug text,
  key_hash text,
  jti text,
  PRIMARY KEY (seq),
  CONSTRAINT changes_kind_check CHECK (kind = ANY (ARRAY['cluster', 'key', 'session', 'settings', 'all']))
);

-- One row with the state of the change feed.
CREATE TABLE feed (
  only_row boolean NOT NULL DEFAULT true,
  -- Identifies the history to which the numbers in changes belong. A proxy that finds a new epoch starts over.
  epoch uuid NOT NULL DEFAULT gen_random_uuid(),
  -- The month (UTC) whose beginning was announced last. A new month ends every block for the monthly quota.
  month date NOT NULL DEFAULT date_trunc('month', (now() AT TIME ZONE 'UTC'))::date,
  PRIMARY KEY (only_row),
  CONSTRAINT feed_only_row_check CHECK (only_row)
);

-- One row with the settings for all proxies.
CREATE TABLE edge_settings (
  only_row boolean NOT NULL DEFAULT true,
  -- Whether limits are enforced. If it is null, each proxy uses its own setting.
  enforce boolean,
  -- While the installation rehearses a restore, the only broker that it may call; see Rehearsal.
  rehearsal_broker_url text,
  PRIMARY KEY (only_row),
  CONSTRAINT edge_settings_only_row_check CHECK (only_row)
);
CREATE CONSTRAINT TRIGGER announce AFTER UPDATE ON edge_settings DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('settings');
ALTER TABLE edge_settings ENABLE ALWAYS TRIGGER announce;

-- The proxies that poll the change feed, each with the settings on which all must agree. The table is unlogged, so that
-- a poll waits for no disk and no standby.
CREATE UNLOGGED TABLE proxies (
  id uuid NOT NULL,
  polled_at timestamptz NOT NULL,
  enforce boolean,
  targets text,
  PRIMARY KEY (id)
);

-- The token buckets for a cluster's rate limits, which all proxies share.
CREATE TABLE quota_buckets (
  cluster_id uuid NOT NULL,
  bucket text NOT NULL,
  rate bigint NOT NULL,
  capacity bigint NOT NULL,
  -- Millionths of a token, so that the refill for each microsecond is a whole number. Deliveries may make it negative.
  micro_tokens numeric NOT NULL,
  refilled_at timestamptz NOT NULL,
  granted bigint NOT NULL,
  retry_after_ms bigint NOT NULL,
  PRIMARY KEY (cluster_id, bucket),
  CONSTRAINT quota_buckets_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE,
  CONSTRAINT quota_buckets_bucket_check CHECK (bucket = ANY (ARRAY['requests', 'messages']))
);

-- A cluster's queues and their numbers of partitions, as last reported.
CREATE TABLE queues (
  cluster_id uuid NOT NULL,
  name text NOT NULL,
  partitions_count integer NOT NULL DEFAULT 0,
  deleted_at timestamptz,
  PRIMARY KEY (cluster_id, name),
  CONSTRAINT queues_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE
);
CREATE INDEX queues_deleted ON queues (deleted_at) WHERE deleted_at IS NOT NULL;

-- A cluster's stored bytes at the last measurement, and whether they exceed its quota.
CREATE TABLE storage_states (
  cluster_id uuid NOT NULL,
  retained_bytes bigint NOT NULL,
  over_quota boolean NOT NULL DEFAULT false,
  measured_at timestamptz NOT NULL DEFAULT now(),
  -- What the stored bytes consist of; see Holdings. It is null until a broker has reported that.
  holdings jsonb,
  -- Releases before 0.4 counted storage differently. This marks a cluster until its first measurement by the current
  -- rules, and raised_quota is the override that it got then.
  awaits_recount boolean NOT NULL DEFAULT false,
  raised_quota bigint,
  PRIMARY KEY (cluster_id),
  CONSTRAINT storage_states_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE
);
CREATE INDEX storage_states_over_quota ON storage_states (cluster_id) WHERE over_quota;
CREATE CONSTRAINT TRIGGER announce AFTER INSERT OR DELETE OR UPDATE ON storage_states
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('of_cluster');
ALTER TABLE storage_states ENABLE ALWAYS TRIGGER announce;
CREATE TRIGGER announce_truncate AFTER TRUNCATE ON storage_states FOR EACH STATEMENT
    EXECUTE FUNCTION announce_change('all');
ALTER TABLE storage_states ENABLE ALWAYS TRIGGER announce_truncate;
CREATE TRIGGER note_stored_bytes AFTER INSERT OR DELETE OR UPDATE ON storage_states FOR EACH ROW
    WHEN (NOT is_subscribed('storage_days'::regclass)) EXECUTE FUNCTION note_stored_bytes();
ALTER TABLE storage_states ENABLE ALWAYS TRIGGER note_stored_bytes;

-- The batches of usage that have been counted. A batch counts in the transaction that inserts its id, so a retry is
-- idempotent.
CREATE TABLE usage_batches (
  batch_id uuid NOT NULL,
  digest text NOT NULL,
  at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (batch_id)
);
CREATE INDEX usage_batches_at ON usage_batches (at);

-- A cluster's requests, messages and bytes for each minute and class of operation. Old minutes are downsampled to
-- usage_hours. Each count is in only one of the two tables.
CREATE TABLE usage_minutes (
  cluster_id uuid NOT NULL,
  minute timestamptz NOT NULL,
  op_class text NOT NULL,
  reqs bigint NOT NULL DEFAULT 0,
  msgs bigint NOT NULL DEFAULT 0,
  bytes_in bigint NOT NULL DEFAULT 0,
  bytes_out bigint NOT NULL DEFAULT 0,
  slot smallint NOT NULL DEFAULT 0,
  PRIMARY KEY (cluster_id, minute, op_class, slot)
) PARTITION BY LIST (slot);
CREATE INDEX usage_minutes_minute ON usage_minutes (minute);
CREATE TABLE usage_minutes_{0..5} PARTITION OF usage_minutes FOR VALUES IN ({0..5}) WITH (fillfactor = 50);

-- The counts of usage_minutes, downsampled to hours.
CREATE TABLE usage_hours (
  cluster_id uuid NOT NULL,
  -- The first minute of the hour.
  minute timestamptz NOT NULL,
  op_class text NOT NULL,
  reqs bigint NOT NULL DEFAULT 0,
  msgs bigint NOT NULL DEFAULT 0,
  bytes_in bigint NOT NULL DEFAULT 0,
  bytes_out bigint NOT NULL DEFAULT 0,
  slot smallint NOT NULL DEFAULT 0,
  PRIMARY KEY (cluster_id, minute, op_class, slot)
) PARTITION BY LIST (slot);
CREATE INDEX usage_hours_minute ON usage_hours (minute);
CREATE TABLE usage_hours_{0..5} PARTITION OF usage_hours FOR VALUES IN ({0..5});

-- The same counts for each day (UTC). Each batch adds to this table too, so an invoice needs no minutes or hours.
CREATE TABLE usage_days (
  cluster_id uuid NOT NULL,
  day date NOT NULL,
  op_class text NOT NULL,
  reqs bigint NOT NULL DEFAULT 0,
  msgs bigint NOT NULL DEFAULT 0,
  bytes_in bigint NOT NULL DEFAULT 0,
  bytes_out bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (cluster_id, day, op_class)
) WITH (fillfactor = 50);
CREATE INDEX usage_days_day ON usage_days (day);

-- A cluster's messages in a calendar month (UTC), for the monthly quota.
CREATE TABLE usage_months (
  cluster_id uuid NOT NULL,
  month date NOT NULL,
  msgs bigint NOT NULL DEFAULT 0,
  -- The highest level of the message quota that was reported to the outbox in this month.
  announced text NOT NULL DEFAULT 'none',
  -- Whether the proxies were last told that the quota is used up.
  blocked boolean NOT NULL DEFAULT false,
  -- The highest level of the storage quota that was reported to the outbox in this month.
  storage_announced text NOT NULL DEFAULT 'none',
  last_active_at timestamptz,
  first_push_at timestamptz,
  PRIMARY KEY (cluster_id, month),
  CONSTRAINT usage_months_announced_check CHECK (announced = ANY (ARRAY['none', 'warned', 'blocked'])),
  CONSTRAINT usage_months_storage_announced_check CHECK (storage_announced = ANY (ARRAY['none', 'warned', 'blocked']))
);
CREATE INDEX usage_months_blocked ON usage_months (month) WHERE blocked;
CREATE INDEX usage_months_month ON usage_months (month, cluster_id);
CREATE CONSTRAINT TRIGGER announce AFTER INSERT OR DELETE OR UPDATE ON usage_months
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
    EXECUTE FUNCTION announce_change('of_cluster');
ALTER TABLE usage_months ENABLE ALWAYS TRIGGER announce;
CREATE TRIGGER announce_truncate AFTER TRUNCATE ON usage_months FOR EACH STATEMENT
    EXECUTE FUNCTION announce_change('all');
ALTER TABLE usage_months ENABLE ALWAYS TRIGGER announce_truncate;

-- A cluster's refused requests of the last two days, by minute and by the limit that refused them.
CREATE TABLE refusal_minutes (
  cluster_id uuid NOT NULL,
  minute timestamptz NOT NULL,
  reason text NOT NULL,
  refusals bigint NOT NULL,
  slot smallint NOT NULL DEFAULT 0,
  PRIMARY KEY (cluster_id, minute, reason, slot)
) PARTITION BY LIST (slot);
CREATE INDEX refusal_minutes_minute ON refusal_minutes (minute);
CREATE TABLE refusal_minutes_{0..5} PARTITION OF refusal_minutes FOR VALUES IN ({0..5});

-- The other daily counts that an invoice shows, such as refusals by limit and scanned bytes.
CREATE TABLE tally_days (
  cluster_id uuid NOT NULL,
  day date NOT NULL,
  name text NOT NULL,
  amount bigint NOT NULL,
  PRIMARY KEY (cluster_id, day, name)
);
CREATE INDEX tally_days_day ON tally_days (day);

-- A cluster's stored bytes over time, which a trigger on storage_states records. A day (UTC) has a row only if the
-- bytes changed on it.
CREATE TABLE storage_days (
  cluster_id uuid NOT NULL,
  day date NOT NULL,
  -- The day's sum up to last_at.
  byte_seconds numeric NOT NULL,
  peak_bytes bigint NOT NULL,
  -- The stored bytes from last_at until the next row.
  last_bytes bigint NOT NULL,
  last_at timestamptz NOT NULL,
  PRIMARY KEY (cluster_id, day)
);
CREATE INDEX storage_days_day ON storage_days (day);

-- The broker's count of a cluster's scheduled runs, as far as they have been billed.
CREATE TABLE billed_runs (
  cluster_id uuid NOT NULL,
  -- When the broker began that count.
  since_micros bigint NOT NULL,
  total bigint NOT NULL,
  PRIMARY KEY (cluster_id),
  CONSTRAINT billed_runs_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE
);

-- The names under which a deleted cluster's usage is billed.
CREATE TABLE deleted_clusters (
  id uuid NOT NULL,
  slug text NOT NULL,
  tenant_slug text NOT NULL,
  tenant_name text,
  plan_code text,
  created_at timestamptz,
  deleted_at timestamptz NOT NULL DEFAULT now(),
  -- The addresses of the tenant's admins at the deletion.
  billing_contacts text[] NOT NULL DEFAULT '{}'::text[],
  closed_by text,
  terms_accepted_at timestamptz,
  terms_accepted_by text,
  -- The tenant that has outlived the cluster; null if the whole tenant was deleted.
  tenant_id uuid,
  PRIMARY KEY (id)
);
CREATE INDEX deleted_clusters_deleted ON deleted_clusters (deleted_at);
CREATE INDEX deleted_clusters_tenant ON deleted_clusters (tenant_id) WHERE tenant_id IS NOT NULL;

-- The audit log. Triggers refuse every update, and the deletion of a row that is younger than 730 days. The table has
-- no foreign keys, because a row outlives what it describes.
CREATE TABLE operations (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  at timestamptz NOT NULL DEFAULT now(),
  tenant_id uuid,
  cluster_id uuid,
  actor text NOT NULL,
  actor_id text,
  action text NOT NULL,
  target text,
  meta jsonb NOT NULL DEFAULT '{}'::jsonb,
  PRIMARY KEY (id),
  CONSTRAINT operations_actor_check CHECK (actor = ANY (ARRAY['user', 'api_key', 'control_plane', 'system']))
);
CREATE INDEX operations_at ON operations (at);
CREATE INDEX operations_cluster ON operations (cluster_id, at);
CREATE INDEX operations_deleted_tenant ON operations (target) WHERE action = 'tenant_deleted';
CREATE INDEX operations_plan ON operations (cluster_id, at) WHERE action = 'plan_assigned';
CREATE INDEX operations_tenant ON operations (tenant_id, at);
CREATE INDEX operations_whole_tenant ON operations (tenant_id, at) WHERE cluster_id IS NULL
    AND (action <> ALL (ARRAY['signed_in', 'session_ended', 'operator_set']));
CREATE TRIGGER operations_append_only BEFORE UPDATE ON operations FOR EACH ROW
    WHEN (NOT is_subscribed('operations'::regclass)) EXECUTE FUNCTION refuse_change_of_audit();
ALTER TABLE operations ENABLE ALWAYS TRIGGER operations_append_only;
CREATE TRIGGER operations_kept BEFORE DELETE ON operations FOR EACH ROW
    WHEN (old.at >= (now() - make_interval(days => 730)) AND NOT is_subscribed('operations'::regclass))
    EXECUTE FUNCTION refuse_change_of_audit();
ALTER TABLE operations ENABLE ALWAYS TRIGGER operations_kept;

-- The addresses of deleted accounts, for the audit log.
CREATE TABLE deleted_users (
  id uuid NOT NULL,
  email text NOT NULL,
  deleted_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (id)
);
CREATE INDEX deleted_users_deleted ON deleted_users (deleted_at);

-- Notices for the operator, and mails to send. The mailer copies a notice once for each admin whom it concerns.
CREATE TABLE outbox (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  kind text NOT NULL,
  payload jsonb NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(),
  consumed_at timestamptz,
  -- Null for a notice.
  recipient text,
  attempts integer NOT NULL DEFAULT 0,
  -- When the mailer next takes the row; null once it is done with the row.
  mail_at timestamptz DEFAULT now(),
  PRIMARY KEY (id)
);
CREATE INDEX outbox_created ON outbox (created_at);
CREATE INDEX outbox_mail ON outbox (mail_at) WHERE mail_at IS NOT NULL;
CREATE INDEX outbox_open ON outbox (created_at) WHERE consumed_at IS NULL;

-- One row with the outcomes of the attempts to send mail, over all processes of the service.
CREATE TABLE mail_health (
  only_row boolean NOT NULL DEFAULT true,
  sent bigint NOT NULL DEFAULT 0,
  failed_attempts bigint NOT NULL DEFAULT 0,
  dropped bigint NOT NULL DEFAULT 0,
  consecutive_failures bigint NOT NULL DEFAULT 0,
  last_error text,
  last_failed_at timestamptz,
  PRIMARY KEY (only_row),
  CONSTRAINT mail_health_only_row_check CHECK (only_row)
);

-- A cluster's open incidents, and the state of the mails about them.
CREATE TABLE incident_watches (
  cluster_id uuid NOT NULL,
  mail_enabled boolean NOT NULL DEFAULT true,
  -- With the next two columns, the signals that the broker reported last. A change sets check_at.
  backlog bigint NOT NULL DEFAULT 0,
  dead_letters bigint NOT NULL DEFAULT 0,
  last_skip_micros bigint NOT NULL DEFAULT 0,
  -- When the broker is next asked for the incidents.
  check_at timestamptz,
  checked_at timestamptz,
  incidents jsonb NOT NULL DEFAULT '[]'::jsonb,
  notice_day date,
  -- The number of mails on notice_day (UTC). notice_severities has a number for each of them.
  notices integer NOT NULL DEFAULT 0,
  muted_queues jsonb NOT NULL DEFAULT '[]'::jsonb,
  -- When the open incidents are mailed again.
  remind_at timestamptz,
  notice_severities integer[] NOT NULL DEFAULT '{}'::integer[],
  PRIMARY KEY (cluster_id),
  CONSTRAINT incident_watches_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE
);
CREATE INDEX incident_watches_due ON incident_watches (check_at) WHERE check_at IS NOT NULL;

-- A move of a cluster to another cell; Mover describes the states. The table has no foreign keys, because a move must
-- clean up after a cluster that is deleted meanwhile, and a finished move outlives its cells.
CREATE TABLE moves (
  -- The start time in microseconds, so that ids also grow across a restore. Brokers refuse the steps of an older move.
  id bigint NOT NULL,
  cluster_id uuid NOT NULL,
  slug text NOT NULL,
  tenant_id uuid NOT NULL,
  broker_tenant_uuid uuid NOT NULL,
  source text NOT NULL,
  target text NOT NULL,
  max_seconds integer NOT NULL,
  drop_ephemeral boolean NOT NULL,
  state text NOT NULL DEFAULT 'waiting',
  copied jsonb,
  undone_because text,
  last_error text,
  next_attempt_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (id),
  CONSTRAINT moves_state_check CHECK (state = ANY (ARRAY['waiting', 'copying', 'switched', 'releasing', 'done',
    'undoing', 'discarding', 'undone']))
);
CREATE INDEX moves_cluster ON moves (cluster_id, id);
CREATE INDEX moves_due ON moves (next_attempt_at) WHERE state <> ALL (ARRAY['done', 'undone']);
CREATE INDEX moves_finished ON moves (next_attempt_at) WHERE state = ANY (ARRAY['done', 'undone']);

-- The deletion of a cluster's data at its broker; see Purger.
CREATE TABLE purges (
  cluster_id uuid NOT NULL,
  queues_deleted bigint NOT NULL DEFAULT 0,
  partitions_deleted bigint NOT NULL DEFAULT 0,
  attempts integer NOT NULL DEFAULT 0,
  next_attempt_at timestamptz NOT NULL DEFAULT now(),
  last_error text,
  started_at timestamptz NOT NULL DEFAULT now(),
  finished_at timestamptz,
  -- Only this cluster is deleted, and its tenant stays. The cluster's rows are deleted at the end of the purge.
  removes_cluster boolean NOT NULL DEFAULT false,
  PRIMARY KEY (cluster_id),
  CONSTRAINT purges_cluster_id_fkey FOREIGN KEY (cluster_id) REFERENCES clusters(id) ON DELETE CASCADE
);
CREATE INDEX purges_due ON purges (next_attempt_at) WHERE finished_at IS NULL;

-- The names of removed cells, so that the next start of such a cell's machine does not register it again.
CREATE TABLE removed_cells (
  slug text NOT NULL,
  PRIMARY KEY (slug)
);

-- The client libraries of each version that a proxy has run, so that later versions can still serve them.
CREATE TABLE library_files (
  -- The file's path below /console/libraries/.
  name text NOT NULL,
  content bytea NOT NULL,
  kept_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (name)
);

-- The proxies that are running. A proxy polls at least every ten seconds.
CREATE VIEW live_proxies AS
 SELECT id, polled_at, enforce, targets
   FROM proxies
  WHERE polled_at > (now() - '00:00:30'::interval);

-- The cells that must not be called while the installation rehearses a restore; see Rehearsal.
CREATE VIEW cells_out_of_reach AS
 SELECT l.id, l.slug, s.rehearsal_broker_url
   FROM cells l
     JOIN edge_settings s ON s.rehearsal_broker_url IS NOT NULL
    AND (l.standby_urls || l.base_url) <> ARRAY[s.rehearsal_broker_url];

-- Writes to the change feed what a manual SQL statement has changed. The service writes its own changes to the feed,
-- and turns the row triggers off with the setting queencell.announces. Those triggers are deferred, so that the feed's
-- lock is a transaction's last.
CREATE FUNCTION announce_change()
 RETURNS trigger
 LANGUAGE plpgsql
 SET search_path TO 'queen_proxy', '$user', 'public'
AS $$
BEGIN
  -- A replicated update names every column, so it also comes here for the mere use of a key.
  IF (TG_ARGV[0] = 'key' AND to_jsonb(OLD) - 'last_used_at' = to_jsonb(NEW) - 'last_used_at')
     OR is_subscribed('changes') THEN
    RETURN NULL;
  END IF;
  PERFORM pg_advisory_xact_lock(7140230915);
  CASE TG_ARGV[0]
    WHEN 'cluster' THEN
      INSERT INTO changes (kind, cluster_id, cluster_slug)
      SELECT DISTINCT 'cluster', id, slug
      FROM (VALUES (OLD.id, OLD.slug), (NEW.id, NEW.slug)) AS named (id, slug)
      WHERE id IS NOT NULL;
    WHEN 'tenant' THEN
      INSERT INTO changes (kind, cluster_id, cluster_slug)
      SELECT 'cluster', id, slug FROM clusters WHERE tenant_id = NEW.id;
    WHEN 'of_cluster' THEN
      INSERT INTO changes (kind, cluster_id, cluster_slug)
      SELECT 'cluster', id, slug FROM clusters WHERE id IN (OLD.cluster_id, NEW.cluster_id);
    WHEN 'key' THEN
      INSERT INTO changes (kind, cluster_id, key_hash)
      SELECT DISTINCT 'key', cluster_id, key_hash
      FROM (VALUES (OLD.cluster_id, OLD.key_hash), (NEW.cluster_id, NEW.key_hash)) AS named (cluster_id, key_hash)
      WHERE key_hash IS NOT NULL;
    WHEN 'session' THEN
      INSERT INTO changes (kind, jti) VALUES ('session', NEW.jti);
    WHEN 'operator' THEN
      INSERT INTO changes (kind) SELECT 'all' WHERE OLD.is_operator <> coalesce(NEW.is_operator, false);
    ELSE
      INSERT INTO changes (kind) VALUES (TG_ARGV[0]);
  END CASE;
  RETURN NULL;
END
$$;

-- Whether this session applies logical replication, and the table is replicated too. The publisher's trigger has then
-- already written or guarded that table.
CREATE FUNCTION is_subscribed(target regclass)
 RETURNS boolean
 LANGUAGE sql
 STABLE
RETURN ((current_setting('session_replication_role') = 'replica') AND (EXISTS (SELECT FROM pg_subscription_rel
    WHERE (pg_subscription_rel.srrelid = (is_subscribed.target)::oid))));

-- Records each change of a cluster's stored bytes in storage_days, including the cluster's deletion.
CREATE FUNCTION note_stored_bytes()
 RETURNS trigger
 LANGUAGE plpgsql
AS $$
DECLARE
  old_bytes bigint := coalesce(OLD.retained_bytes, 0);
  new_bytes bigint := coalesce(NEW.retained_bytes, 0);
BEGIN
  IF old_bytes <> new_bytes THEN
    INSERT INTO queen_proxy.storage_days AS d
    VALUES (coalesce(NEW.cluster_id, OLD.cluster_id), (now() AT TIME ZONE 'UTC')::date,
            old_bytes * extract(epoch FROM now() - date_trunc('day', now(), 'UTC')),
            greatest(old_bytes, new_bytes), new_bytes, now())
    ON CONFLICT (cluster_id, day) DO UPDATE
    SET byte_seconds = d.byte_seconds + d.last_bytes * greatest(0, extract(epoch FROM now() - d.last_at)),
        peak_bytes = greatest(d.peak_bytes, new_bytes),
        last_bytes = new_bytes,
        last_at = greatest(d.last_at, now());
  END IF;
  RETURN NULL;
END $$;

-- Keeps the audit log append-only.
CREATE FUNCTION refuse_change_of_audit()
 RETURNS trigger
 LANGUAGE plpgsql
AS $$
BEGIN
  RAISE EXCEPTION 'operations is append-only';
END
$$;

-- The child table (slot) for a row of usage_minutes, usage_hours or refusal_minutes. Each has six slots, which hold one
-- period each and are truncated in turn.
CREATE FUNCTION slot_of(minute timestamp with time zone, period_hours integer)
 RETURNS smallint
 LANGUAGE sql
 IMMUTABLE
RETURN (mod(((floor((EXTRACT(epoch FROM (minute AT TIME ZONE 'UTC')) / (3600)::numeric)))::bigint / period_hours),
    (6)::bigint))::smallint;
