-- The current schema, generated from the migrations. It is for reading, and can't be run:
-- name_{0..5} stands for six partitions, and (...) for a long expression that is in a migration.
-- You can edit the comments below this header, and the order of the tables; regenerating keeps them.
-- After changing a migration, run: tests/one.sh BrokerSchemaFileIT -Dqueencell.regenerate

-- The broker's database. docs/contributors/storage.md explains when each table is written, and
-- docs/contributors/writer.md has the glossary. These names recur:
--   tenant        a cluster: broker_tenant_uuid in the table clusters of state-db/schema.sql
--   *_micros      microseconds since 1970 in broker time, which never jumps; see the table clock
--   generation    ends the key of a frequently updated row, so that lookups stay fast under an old snapshot; see
--                 the function next_generation
--   bucket, slot  the number of the child table (slot) that holds the row. Slots are written in turn, and are
--                 truncated when their rows have expired. Only bucket 0 is never truncated.
CREATE SCHEMA queen;

-- One row for each queue of a tenant.
CREATE TABLE queues (
  id bigint NOT NULL,
  tenant uuid NOT NULL,
  name text NOT NULL,
  -- The labels namespace and task let one pop read several queues.
  namespace text NOT NULL,
  task text NOT NULL,
  -- See QueueOptions.
  options jsonb NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(),
  -- The queue's segments are in bucket 0, or between bucket_min and bucket_max.
  bucket_max smallint NOT NULL DEFAULT 0,
  -- The same for its rows in transaction_hashes.
  hash_bucket_max smallint NOT NULL DEFAULT 12,
  -- A consumer has popped from this name, but nobody has pushed to the queue or configured it. Only its groups exist.
  awaited boolean NOT NULL DEFAULT false,
  bucket_min smallint NOT NULL DEFAULT 1,
  hash_bucket_min smallint NOT NULL DEFAULT 1,
  PRIMARY KEY (id),
  CONSTRAINT queues_tenant_name_key UNIQUE (tenant, name)
);

-- One row for each partition of a queue. A push does not update the row: a checkpoint does so every few seconds, and
-- after a crash the next owner rolls the row forward from the newer segments.
CREATE TABLE partitions (
  id bigint NOT NULL,
  queue_id bigint NOT NULL,
  name text COLLATE "C" NOT NULL,
  created_at_micros bigint NOT NULL,
  -- Retention has removed the messages below this offset.
  first_offset bigint NOT NULL DEFAULT 0,
  -- The offset of the next message. This column and the next four are as of the last checkpoint.
  next_offset bigint NOT NULL DEFAULT 0,
  segment_count integer NOT NULL DEFAULT 0,
  retained_bytes bigint NOT NULL DEFAULT 0,
  oldest_at_micros bigint NOT NULL DEFAULT 0,
  newest_at_micros bigint NOT NULL DEFAULT 0,
  -- Segments below first_offset may still have to be deleted.
  sweep_due boolean NOT NULL DEFAULT false,
  generation bigint NOT NULL DEFAULT 0,
  -- The queue's paging epoch when the partition was paged out of memory; null while it is not paged out. The other
  -- paged_ columns describe a paged-out partition, so that the broker can find it by an index without loading it.
  paged_epoch bigint,
  -- The time of its last message, or else of its creation.
  paged_written_micros bigint,
  -- The time of its oldest message; null while it is empty.
  paged_oldest_micros bigint,
  -- The time of its last write, delivery or acknowledgement.
  paged_used_micros bigint,
  -- While next_offset equals this offset, the partition does not count against the plan's limit on partitions.
  idle_offset bigint,
  -- When its delayed backlog falls due.
  paged_due_micros bigint,
  -- No message with a long delay falls due after this time.
  last_due_micros bigint NOT NULL DEFAULT 0,
  paged_last_due_micros bigint,
  -- The number of its rows in open_messages, over all groups.
  paged_deferred_rows integer,
  -- The distinct messages among those whose segments retention has deleted.
  paged_outliving integer,
  -- The bytes that those rows count towards the storage quota.
  paged_deferred_bytes bigint,
  -- At the last page-out, some group had a backlog here that was not known to be delayed.
  paged_ready boolean NOT NULL DEFAULT false,
  PRIMARY KEY (id, generation) WITH (deduplicate_items = off),
  CONSTRAINT partitions_queue_id_name_generation_key UNIQUE (queue_id, name, generation)
) WITH (fillfactor = 50, vacuum_truncate = off);
CREATE INDEX partitions_by_due ON partitions (queue_id, paged_due_micros, name) WHERE paged_due_micros IS NOT NULL;
CREATE INDEX partitions_by_last_due ON partitions (queue_id, paged_last_due_micros, name)
    WHERE paged_last_due_micros IS NOT NULL;
CREATE INDEX partitions_by_oldest ON partitions (queue_id, paged_oldest_micros, name)
    WHERE paged_oldest_micros IS NOT NULL;
CREATE INDEX partitions_by_turn ON partitions (queue_id, paged_ready, (id + 0)) WHERE paged_epoch IS NOT NULL;
CREATE INDEX partitions_by_use ON partitions (queue_id, paged_used_micros, name)
    WHERE paged_used_micros IS NOT NULL AND paged_oldest_micros IS NULL;
CREATE INDEX partitions_by_write ON partitions (queue_id, paged_written_micros, name)
    WHERE paged_written_micros IS NOT NULL;
CREATE INDEX partitions_loaded ON partitions (queue_id) WITH (deduplicate_items=off) WHERE paged_epoch IS NULL;

-- The messages. A segment holds the consecutive messages that one commit has appended to one partition. The primary key
-- includes bucket only because PostgreSQL requires that: the single writer keeps (partition_id, base_offset) unique.
CREATE TABLE segments (
  partition_id bigint NOT NULL,
  -- The offset of its first message.
  base_offset bigint NOT NULL,
  message_count integer NOT NULL,
  -- Whether frames is raw or compressed with zstd; see SegmentCodec.
  codec smallint NOT NULL,
  bucket smallint NOT NULL,
  created_at_micros bigint NOT NULL,
  -- The encoded messages. SQL never looks inside.
  frames bytea STORAGE EXTERNAL NOT NULL,
  PRIMARY KEY (partition_id, base_offset, bucket)
) PARTITION BY LIST (bucket);
CREATE INDEX segments_created ON segments USING brin (created_at_micros) WITH (pages_per_range='32');
ALTER TABLE segments ALTER partition_id SET STATISTICS 10, ALTER base_offset SET STATISTICS 10,
    ALTER message_count SET STATISTICS 10, ALTER codec SET STATISTICS 10, ALTER bucket SET STATISTICS 10,
    ALTER created_at_micros SET STATISTICS 10, ALTER frames SET STATISTICS 0;
CREATE TABLE segments_{0..24} PARTITION OF segments FOR VALUES IN ({0..24})
    WITH (autovacuum_vacuum_insert_scale_factor = 0, autovacuum_vacuum_insert_threshold = 200000,
    toast_tuple_target = 8160);

-- One row for each consumer group of a queue.
CREATE TABLE groups (
  id bigint NOT NULL,
  queue_id bigint NOT NULL,
  name text NOT NULL,
  -- The group has a subscription to all partitions. It is false for a group that only pops partitions by name.
  registered boolean NOT NULL,
  -- Where the group starts: new, all or timestamp. It is sought if a seek has created the group, until its first pop.
  mode text NOT NULL,
  subscribed_from timestamptz,
  created_at timestamptz NOT NULL DEFAULT now(),
  -- The group receives only the newest message of each partition.
  conflation boolean NOT NULL DEFAULT false,
  -- The group's cursors have been set to their start offsets.
  seeded boolean NOT NULL DEFAULT true,
  -- The group's own delivery mode is jobs, and not span. It applies while the queue has no delivery mode.
  chose_jobs boolean NOT NULL DEFAULT false,
  PRIMARY KEY (id),
  CONSTRAINT groups_queue_id_name_key UNIQUE (queue_id, name)
);

-- A group's committed offset in one partition. The lease and retry columns are named for span delivery, where one
-- lease covers the offsets after committed up to lease_end. With a lease for each message they have other meanings; see
-- Rows.CursorRow.
CREATE TABLE cursors (
  partition_id bigint NOT NULL,
  group_id bigint NOT NULL,
  -- Counts the writes of this row, so that an outdated write is detected.
  revision integer NOT NULL,
  committed bigint NOT NULL,
  -- With lease_low, the UUID of the lease.
  lease_high bigint NOT NULL,
  lease_low bigint NOT NULL,
  lease_end bigint NOT NULL,
  lease_until timestamptz,
  attempts integer NOT NULL,
  -- The first offset of the last delivery; -1 for none.
  attempt_base bigint NOT NULL,
  retries integer NOT NULL,
  -- The recent deliveries, for the option partitionRate.
  rate_log bytea,
  generation bigint NOT NULL DEFAULT 0,
  -- The number of consecutive leases that have expired.
  unanswered integer,
  -- Up to this offset each lease covers one message, which isolates a poison message.
  singly_up_to bigint,
  -- The end of the retryDelay.
  retry_at_micros bigint,
  -- A failed batch has set singly_up_to, and not an expired lease.
  singly_after_failure boolean,
  PRIMARY KEY (partition_id, group_id, generation) WITH (deduplicate_items = off)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, fillfactor = 80,
    vacuum_truncate = off);

-- A commit that changes many cursors, or begins or ends a job's first lease, appends one row here instead of writing
-- cursors and open_messages. Checkpoints bring those tables up to date, and delete the rows here. A new owner applies
-- the remaining rows before it serves.
CREATE TABLE cursor_log (
  -- The commit's time, in microseconds of broker time.
  stamp bigint NOT NULL,
  logged_at timestamptz NOT NULL DEFAULT now(),
  -- CursorLog has the format.
  cursors bytea STORAGE EXTERNAL NOT NULL,
  -- LeaseLog has the format.
  leases bytea STORAGE EXTERNAL NOT NULL DEFAULT '\x00000000'::bytea,
  PRIMARY KEY (stamp)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
    toast.autovacuum_vacuum_scale_factor = 0, toast.autovacuum_vacuum_threshold = 1000, toast_tuple_target = 8160,
    vacuum_truncate = off);

-- A job (a message with its own lease) that a group has received or set aside, and has not completed. A job that is
-- completed in its first lease, before the next checkpoint, gets no row.
CREATE TABLE open_messages (
  partition_id bigint NOT NULL,
  group_id bigint NOT NULL,
  message_offset bigint NOT NULL,
  -- With key_low, the hash of its transaction id, by which an acknowledgement finds it.
  key_high bigint NOT NULL,
  key_low bigint NOT NULL,
  created_at_micros bigint NOT NULL,
  opened_at_micros bigint NOT NULL,
  -- With lease_low, the UUID of its last lease; zero for none.
  lease_high bigint NOT NULL,
  lease_low bigint NOT NULL,
  leased_at_micros bigint NOT NULL,
  -- The end of its lease, or else of its delay.
  due_at_micros bigint NOT NULL,
  first_delivered_micros bigint NOT NULL,
  deliveries integer NOT NULL,
  failures integer NOT NULL,
  leased boolean NOT NULL,
  -- A copy of a message that has been open for long, so that retention can delete its segment.
  frame bytea,
  generation bigint NOT NULL DEFAULT 0,
  -- The due time of a deferred message, which is not kept in memory; null for all others.
  deferred_until_micros bigint,
  -- The number of consecutive leases that have expired.
  unanswered integer NOT NULL DEFAULT 0,
  -- The number of messages in its last lease. Rows.OpenRow explains the values below 1.
  lease_size integer NOT NULL DEFAULT 0,
  -- The message is delivered without others, which isolates a poison message.
  alone boolean NOT NULL DEFAULT false,
  PRIMARY KEY (partition_id, group_id, message_offset, generation) WITH (deduplicate_items = off)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, fillfactor = 80,
    vacuum_truncate = off);
CREATE INDEX open_messages_deferred_due ON open_messages (partition_id, group_id, deferred_until_micros,
    message_offset) WHERE deferred_until_micros IS NOT NULL;
CREATE INDEX open_messages_deferred_key ON open_messages (partition_id, group_id, key_high, key_low,
    message_offset) WHERE deferred_until_micros IS NOT NULL;

-- A message that a group has failed to process, with a copy of its content. Where PostgreSQL supports it, payload is
-- compressed with lz4.
CREATE TABLE dead_letters (
  id uuid NOT NULL,
  queue_id bigint NOT NULL,
  partition_id bigint NOT NULL,
  group_name text NOT NULL,
  message_offset bigint NOT NULL,
  message_id uuid NOT NULL,
  transaction_id bytea NOT NULL,
  payload bytea NOT NULL,
  error text NOT NULL,
  retry_count integer NOT NULL,
  failed_at timestamptz NOT NULL DEFAULT now(),
  created_at_micros bigint NOT NULL DEFAULT 0,
  trace_id uuid,
  producer bytea,
  headers bytea,
  -- The cause by which dead letters are grouped: the error without its stack trace, its ids and most numbers.
  signature text NOT NULL GENERATED ALWAYS AS (...) STORED,
  PRIMARY KEY (id)
);
CREATE INDEX dead_letters_address ON dead_letters (partition_id, sha256(transaction_id));
CREATE INDEX dead_letters_message ON dead_letters (partition_id, message_offset);
CREATE INDEX dead_letters_queue ON dead_letters (queue_id, failed_at DESC);
CREATE TRIGGER note_delete AFTER DELETE ON dead_letters REFERENCING OLD TABLE AS changed FOR EACH STATEMENT
    EXECUTE FUNCTION note_dead_letters();
ALTER TABLE dead_letters ENABLE ALWAYS TRIGGER note_delete;
CREATE TRIGGER note_insert AFTER INSERT ON dead_letters REFERENCING NEW TABLE AS changed FOR EACH STATEMENT
    EXECUTE FUNCTION note_dead_letters();
ALTER TABLE dead_letters ENABLE ALWAYS TRIGGER note_insert;
CREATE TRIGGER note_truncate AFTER TRUNCATE ON dead_letters FOR EACH STATEMENT EXECUTE FUNCTION note_dead_letters();
ALTER TABLE dead_letters ENABLE ALWAYS TRIGGER note_truncate;

-- The number and size of each partition's dead letters, so that a load reads no dead letter. The row with partition_id
-- -1 has the sums of the whole queue. The true sums also include dead_letter_changes.
CREATE TABLE dead_letter_sums (
  queue_id bigint NOT NULL,
  partition_id bigint NOT NULL,
  letters bigint NOT NULL,
  bytes bigint NOT NULL,
  PRIMARY KEY (queue_id, partition_id)
) WITH (fillfactor = 70, vacuum_truncate = off);

-- Changes that retention has yet to add to dead_letter_sums. The triggers on dead_letters only append here, so that the
-- writer's commit waits for no row lock.
CREATE TABLE dead_letter_changes (
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  queue_id bigint NOT NULL,
  partition_id bigint NOT NULL,
  letters bigint NOT NULL,
  bytes bigint NOT NULL,
  PRIMARY KEY (id)
);

-- A background job that pushes many dead letters again, in the order of (failed_at, id). The commit that moves the dead
-- letters also updates this row.
CREATE TABLE replay_jobs (
  id uuid NOT NULL,
  queue_id bigint NOT NULL,
  group_name text,
  signature text,
  failed_before timestamptz,
  to_queue text,
  per_second integer NOT NULL,
  total bigint NOT NULL,
  -- With last_id, the dead letter at which the job ends.
  last_failed_at timestamptz NOT NULL,
  last_id uuid NOT NULL,
  created_at timestamptz NOT NULL,
  state text NOT NULL,
  moved bigint NOT NULL,
  skipped bigint NOT NULL,
  -- With passed_id, the last dead letter that the job has passed.
  passed_failed_at timestamptz NOT NULL,
  passed_id uuid NOT NULL,
  error text,
  ended_at timestamptz,
  generation bigint NOT NULL DEFAULT 0,
  error_contains text,
  PRIMARY KEY (id, generation),
  CONSTRAINT replay_jobs_state_check CHECK (state = ANY (ARRAY['running', 'done', 'stopped', 'failed']))
) WITH (fillfactor = 50);
CREATE INDEX replay_jobs_queue ON replay_jobs (queue_id);
CREATE INDEX replay_jobs_running ON replay_jobs (id) WHERE state = 'running';

-- The deduplication keys of a segment's messages, for queues with a deduplication window.
CREATE TABLE transaction_hashes (
  partition_id bigint NOT NULL,
  base_offset bigint NOT NULL,
  bucket smallint NOT NULL,
  created_at_micros bigint NOT NULL,
  -- The hash of each message's transaction id, 16 bytes each, in the order of the messages.
  hashes bytea STORAGE EXTERNAL NOT NULL,
  PRIMARY KEY (partition_id, base_offset, bucket)
) PARTITION BY LIST (bucket);
ALTER TABLE transaction_hashes ALTER partition_id SET STATISTICS 10, ALTER base_offset SET STATISTICS 10,
    ALTER bucket SET STATISTICS 10, ALTER created_at_micros SET STATISTICS 10, ALTER hashes SET STATISTICS 0;
CREATE TABLE transaction_hashes_{0..16} PARTITION OF transaction_hashes FOR VALUES IN ({0..16})
    WITH (toast_tuple_target = 8160);

-- An index over transaction_hashes with one row for each key. It is built only for partitions whose deduplication
-- window does not fit into memory. A row is in the same bucket as its hashes.
CREATE TABLE transaction_keys (
  partition_id bigint NOT NULL,
  key bytea NOT NULL,
  bucket smallint NOT NULL,
  message_offset bigint NOT NULL,
  created_at_micros bigint NOT NULL,
  PRIMARY KEY (partition_id, key, bucket)
) PARTITION BY LIST (bucket);
CREATE TABLE transaction_keys_{0..16} PARTITION OF transaction_keys FOR VALUES IN ({0..16});

-- How far a partition's deduplication keys are indexed. transaction_keys has every key below next_offset that was
-- stored since since_micros.
CREATE TABLE key_marks (
  partition_id bigint NOT NULL,
  next_offset bigint NOT NULL,
  newest_at_micros bigint NOT NULL,
  -- A summary of the keys in each range of offsets; see KeyRanges.
  ranges bytea NOT NULL DEFAULT '\x'::bytea,
  since_micros bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (partition_id)
) WITH (fillfactor = 70, vacuum_truncate = off);

-- Values by key, which the writer changes in the same commits as the messages: key-value pairs (the kind kv), timers
-- (timer), stream queries and their state (query, stream), SQS deduplication ids and the names of just deleted SQS
-- queues (sqs), and the totals of a tenant's schedules (schedules).
CREATE TABLE entries (
  tenant uuid NOT NULL,
  version bigint NOT NULL,
  created_at_micros bigint NOT NULL,
  updated_at_micros bigint NOT NULL,
  -- When the entry expires, the timer next tries to fire, or the stream's window ends.
  due_at_micros bigint,
  bytes integer NOT NULL,
  kind text COLLATE "C" NOT NULL,
  -- The namespace of a key-value pair, the queue of a timer or deduplication id, or the partition of a stream's state.
  space text COLLATE "C" NOT NULL,
  key text COLLATE "C" NOT NULL,
  attributes text NOT NULL,
  value bytea NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (tenant, kind, space, key, generation) WITH (deduplicate_items = off)
) WITH (autovacuum_vacuum_scale_factor = 0.05, fillfactor = 85, toast.autovacuum_vacuum_scale_factor = 0.05,
    toast.vacuum_truncate = off, vacuum_truncate = off);
CREATE INDEX entries_due ON entries (tenant, kind, due_at_micros) WHERE due_at_micros IS NOT NULL
    AND (kind = ANY (ARRAY['kv', 'timer', 'sqs']));
CREATE INDEX entries_next_timer ON entries (tenant, space, due_at_micros, key) WHERE kind = 'timer';
CREATE INDEX entries_schedules ON entries (tenant) WHERE kind = 'timer' AND strpos(attributes, '"schedule":{') > 0;

-- The number and size of the entries in each space, so that neither a start nor a list of namespaces reads the entries.
CREATE TABLE entry_spaces (
  tenant uuid NOT NULL,
  entries bigint NOT NULL,
  bytes bigint NOT NULL,
  kind text COLLATE "C" NOT NULL,
  space text COLLATE "C" NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (tenant, kind, space, generation) WITH (deduplicate_items = off)
) WITH (fillfactor = 70, vacuum_truncate = off);
CREATE INDEX entry_spaces_partition ON entry_spaces (space) WHERE kind = 'stream';

-- The last entry version that each owner has committed. The next owner continues from the highest version, and learns
-- here whether a commit with an unknown outcome has happened.
CREATE TABLE entry_marks (
  epoch bigint NOT NULL,
  version bigint NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (epoch, generation)
) WITH (fillfactor = 50, vacuum_truncate = off);

-- The options of declared ephemeral queues. Their messages are never stored.
CREATE TABLE ephemeral_queues (
  tenant uuid NOT NULL,
  name text COLLATE "C" NOT NULL,
  options jsonb NOT NULL,
  PRIMARY KEY (tenant, name)
);

-- An event that a client has recorded for a message. A trace outlives its message and queue, so it names them by the
-- API's ids. Where PostgreSQL supports it, data is compressed with lz4.
CREATE TABLE traces (
  id uuid NOT NULL,
  tenant uuid NOT NULL,
  partition_id uuid NOT NULL,
  -- The hash of transaction_id, which may itself be too long for an index.
  transaction_key uuid NOT NULL,
  transaction_id bytea NOT NULL,
  consumer_group text NOT NULL,
  event_type text NOT NULL,
  data text NOT NULL,
  names text[] NOT NULL,
  created_at_micros bigint NOT NULL,
  -- The trace's retention counts from this time.
  kept_since timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (id)
);
CREATE INDEX traces_address ON traces (tenant, partition_id, transaction_key, created_at_micros);
CREATE INDEX traces_kept_since ON traces (kept_since);

-- One row for each name of a trace, to find traces by name. The rows are deleted with their queue.
CREATE TABLE trace_names (
  tenant uuid NOT NULL,
  name text NOT NULL,
  created_at_micros bigint NOT NULL,
  trace_id uuid NOT NULL,
  -- 0 if the queue was unknown.
  queue_id bigint NOT NULL,
  partition_id uuid NOT NULL,
  transaction_key uuid NOT NULL,
  PRIMARY KEY (tenant, name, created_at_micros, trace_id)
);
CREATE INDEX trace_names_queue ON trace_names (queue_id);
CREATE INDEX trace_names_recent ON trace_names (tenant, created_at_micros);

-- The size of each tenant's traces, so that a start reads no trace.
CREATE TABLE trace_sums (
  tenant uuid NOT NULL,
  bytes bigint NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (tenant, generation)
) WITH (fillfactor = 50, vacuum_truncate = off);

-- A queue's statistics for each minute with more than empty pops. Old minutes are downsampled to queue_hours, and old
-- hours to queue_days. Each count is in only one of the three tables, so a reader must sum all of them.
CREATE TABLE queue_minutes (
  queue_id bigint NOT NULL,
  -- The first minute of the row's period, counted from 1970.
  minute integer NOT NULL,
  push_requests bigint NOT NULL,
  push_messages bigint NOT NULL,
  pops bigint NOT NULL,
  pop_messages bigint NOT NULL,
  pop_empty bigint NOT NULL,
  ack_requests bigint NOT NULL,
  ack_success bigint NOT NULL,
  ack_failed bigint NOT NULL,
  transactions bigint NOT NULL,
  conflated bigint NOT NULL,
  dead_letters bigint NOT NULL,
  partitions_created bigint NOT NULL,
  partitions_deleted bigint NOT NULL,
  retention_messages bigint NOT NULL,
  completed_retention_messages bigint NOT NULL,
  eviction_messages bigint NOT NULL,
  retention_events bigint NOT NULL,
  lag_millis bigint NOT NULL,
  lag_millis_max bigint NOT NULL,
  partition_count bigint NOT NULL,
  parked bigint NOT NULL,
  failures bigint NOT NULL DEFAULT 0,
  slot smallint NOT NULL DEFAULT 0,
  PRIMARY KEY (queue_id, minute, slot)
) PARTITION BY LIST (slot);
CREATE INDEX queue_minutes_minute ON queue_minutes ((minute + 0));
CREATE TABLE queue_minutes_{0..5} PARTITION OF queue_minutes FOR VALUES IN ({0..5});

-- The statistics of queue_minutes, downsampled to hours.
CREATE TABLE queue_hours (
  queue_id bigint NOT NULL,
  minute integer NOT NULL,
  push_requests bigint NOT NULL,
  push_messages bigint NOT NULL,
  pops bigint NOT NULL,
  pop_messages bigint NOT NULL,
  pop_empty bigint NOT NULL,
  ack_requests bigint NOT NULL,
  ack_success bigint NOT NULL,
  ack_failed bigint NOT NULL,
  transactions bigint NOT NULL,
  conflated bigint NOT NULL,
  dead_letters bigint NOT NULL,
  partitions_created bigint NOT NULL,
  partitions_deleted bigint NOT NULL,
  retention_messages bigint NOT NULL,
  completed_retention_messages bigint NOT NULL,
  eviction_messages bigint NOT NULL,
  retention_events bigint NOT NULL,
  lag_millis bigint NOT NULL,
  lag_millis_max bigint NOT NULL,
  partition_count bigint NOT NULL,
  parked bigint NOT NULL,
  failures bigint NOT NULL DEFAULT 0,
  slot smallint NOT NULL DEFAULT 0,
  PRIMARY KEY (queue_id, minute, slot)
) PARTITION BY LIST (slot);
CREATE INDEX queue_hours_minute ON queue_hours ((minute + 0));
CREATE TABLE queue_hours_{0..5} PARTITION OF queue_hours FOR VALUES IN ({0..5});

-- The statistics of queue_hours, downsampled to days.
CREATE TABLE queue_days (
  queue_id bigint NOT NULL,
  minute integer NOT NULL,
  push_requests bigint NOT NULL,
  push_messages bigint NOT NULL,
  pops bigint NOT NULL,
  pop_messages bigint NOT NULL,
  pop_empty bigint NOT NULL,
  ack_requests bigint NOT NULL,
  ack_success bigint NOT NULL,
  ack_failed bigint NOT NULL,
  transactions bigint NOT NULL,
  conflated bigint NOT NULL,
  dead_letters bigint NOT NULL,
  partitions_created bigint NOT NULL,
  partitions_deleted bigint NOT NULL,
  retention_messages bigint NOT NULL,
  completed_retention_messages bigint NOT NULL,
  eviction_messages bigint NOT NULL,
  retention_events bigint NOT NULL,
  lag_millis bigint NOT NULL,
  lag_millis_max bigint NOT NULL,
  partition_count bigint NOT NULL,
  parked bigint NOT NULL,
  failures bigint NOT NULL DEFAULT 0,
  slot smallint NOT NULL DEFAULT 0,
  PRIMARY KEY (queue_id, minute, slot)
) PARTITION BY LIST (slot);
CREATE INDEX queue_days_minute ON queue_days ((minute + 0));
CREATE TABLE queue_days_{0..5} PARTITION OF queue_days FOR VALUES IN ({0..5});

-- The CPU, memory and database sessions that the broker's process has used, for each minute with any activity.
CREATE TABLE cell_minutes (
  minute integer NOT NULL,
  cpu_percent double precision NOT NULL,
  resident_bytes bigint NOT NULL,
  heap_bytes bigint NOT NULL,
  sessions integer NOT NULL,
  uptime_seconds bigint NOT NULL,
  slot smallint NOT NULL DEFAULT 0,
  PRIMARY KEY (minute, slot)
) PARTITION BY LIST (slot);
CREATE TABLE cell_minutes_{0..5} PARTITION OF cell_minutes FOR VALUES IN ({0..5});

-- A tenant's plan limits, as a proxy last sent them; see TenantLimits. They are stored because a timer or a spooled
-- push may need them after a restart, before any request brings them.
CREATE TABLE tenant_limits (
  tenant uuid NOT NULL,
  limits jsonb NOT NULL,
  PRIMARY KEY (tenant)
);

-- The totals of a tenant whose queues are not in memory; see TenantSummary. The owner writes the row when it unloads
-- the tenant, and deletes it before it changes anything of the tenant. Any row may be deleted while no broker runs.
CREATE TABLE absent_tenants (
  tenant uuid NOT NULL,
  -- When retention or a deadline requires the tenant to be loaded.
  wake_at_micros bigint NOT NULL,
  heap_bytes bigint NOT NULL,
  queues bigint NOT NULL,
  partitions bigint NOT NULL,
  groups bigint NOT NULL,
  messages bigint NOT NULL,
  pending bigint NOT NULL,
  stored_bytes bigint NOT NULL,
  fingerprint bigint NOT NULL,
  backlog bigint NOT NULL,
  dormant_at_micros bigint NOT NULL,
  troubled_groups bigint NOT NULL,
  dead_letters bigint NOT NULL,
  dead_letter_bytes bigint NOT NULL,
  deepest_queue text,
  deepest_letters bigint NOT NULL,
  -- The size of each queue, as JSON, for the proxy's limits.
  inventory text NOT NULL,
  queues_with_pending bigint NOT NULL DEFAULT 0,
  leases bigint NOT NULL DEFAULT 0,
  leased_messages bigint NOT NULL DEFAULT 0,
  -- When one of the tenant's targets (webhooks) may next have a message to receive.
  target_due_micros bigint NOT NULL DEFAULT '9223372036854775807'::bigint,
  PRIMARY KEY (tenant)
);

-- A queue's in-memory state that no other row holds, saved when its tenant is unloaded or the broker stops; see
-- SavedQueue. Without the row the queue loads as after a crash, so any row may be deleted. A migration that changes
-- partitions, groups, cursors or open_messages must delete all rows.
CREATE TABLE saved_queues (
  queue_id bigint NOT NULL,
  state bytea NOT NULL,
  PRIMARY KEY (queue_id),
  CONSTRAINT saved_queues_queue_id_fkey FOREIGN KEY (queue_id) REFERENCES queues(id) ON DELETE CASCADE
);

-- One row for each queue that has paged out a partition; see PagingState. It has the sums of those partitions, and the
-- seeks, subscriptions and purges that have yet to be applied to them.
CREATE TABLE paged_queues (
  queue_id bigint NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  state bytea NOT NULL,
  -- The state's timestamps, kept apart so that a move to another cell can shift them.
  times bigint[] NOT NULL,
  PRIMARY KEY (queue_id, generation) WITH (deduplicate_items = off)
) WITH (fillfactor = 50, vacuum_truncate = off);

-- A tenant's last move to or from this cell. The broker serves a tenant that has no row, or the state here.
CREATE TABLE tenant_moves (
  tenant uuid NOT NULL,
  move bigint NOT NULL,
  state text NOT NULL,
  -- The move whose statistics have yet to follow the tenant into this cell; null once they are stored.
  history_move bigint,
  -- The offset that the move adds to the arriving tenant's timestamps; null before the first copy.
  shift_micros bigint,
  PRIMARY KEY (tenant),
  CONSTRAINT tenant_moves_state_check CHECK (state = ANY (ARRAY['here', 'leaving', 'gone', 'expected', 'arrived']))
);

-- The ids that a moved tenant's partitions had in other cells. A consumer acknowledges with the id that its pop
-- returned.
CREATE TABLE former_partitions (
  tenant uuid NOT NULL,
  former_id uuid NOT NULL,
  partition_id uuid NOT NULL,
  expires_at timestamptz NOT NULL,
  PRIMARY KEY (tenant, former_id)
);
CREATE INDEX former_partitions_expiry ON former_partitions (expires_at);

-- Deleted partitions whose other rows retention has yet to delete. The highest id stays, so that no id is reused.
CREATE TABLE reclaims (
  partition_id bigint NOT NULL,
  PRIMARY KEY (partition_id)
);

-- Deleted queues whose other rows retention has yet to delete. An id is not reused while it is listed here.
CREATE TABLE queue_reclaims (
  queue_id bigint NOT NULL,
  PRIMARY KEY (queue_id)
);

-- Deleted groups whose other rows retention has yet to delete. An id is not reused while it is listed here.
CREATE TABLE group_reclaims (
  group_id bigint NOT NULL,
  queue_id bigint NOT NULL,
  PRIMARY KEY (group_id)
);

-- Tenants that were deleted or have moved away, until retention has deleted their last rows.
CREATE TABLE tenant_reclaims (
  tenant uuid NOT NULL,
  -- Rises when the deletion is repeated, since that may leave further rows.
  revision bigint NOT NULL DEFAULT 0,
  deleted_at timestamptz NOT NULL DEFAULT now(),
  last_error text,
  PRIMARY KEY (tenant)
);
CREATE INDEX tenant_reclaims_age ON tenant_reclaims (deleted_at);

-- Recently deleted queues whose URL path can also be read as a call on another queue. A repeated deletion must not
-- reach that other queue.
CREATE TABLE deleted_queue_names (
  tenant uuid NOT NULL,
  name text COLLATE "C" NOT NULL,
  deleted_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (tenant, name)
);
CREATE INDEX deleted_queue_names_age ON deleted_queue_names (deleted_at);

-- One row that names the broker that owns the database; see OwnerRow. The ownership's expiry is in the name of the
-- owner's session, so that a renewal writes no WAL.
CREATE TABLE owner (
  only_row boolean NOT NULL DEFAULT true,
  -- Rises with each takeover, and fences off the earlier owners; see FencedSession.
  epoch bigint NOT NULL,
  holder uuid,
  url text,
  PRIMARY KEY (only_row),
  CONSTRAINT owner_only_row_check CHECK (only_row)
);

-- Every segment from before created_at_micros is counted in its row of partitions. A new owner reads only later
-- segments.
CREATE TABLE checkpoints (
  -- Always 0, except in rows from early releases, which the next checkpoint deletes.
  lane integer NOT NULL,
  created_at_micros bigint NOT NULL,
  PRIMARY KEY (lane)
) WITH (fillfactor = 30, vacuum_truncate = off);

-- The slots of segments and transaction_hashes that hold rows, with the period in which each was written; see Ring.
CREATE TABLE buckets (
  kind text NOT NULL,
  bucket smallint NOT NULL,
  opened_at_micros bigint NOT NULL,
  -- Null while the slot is being written.
  closed_at_micros bigint,
  PRIMARY KEY (kind, bucket),
  CONSTRAINT buckets_kind_check CHECK (kind = ANY (ARRAY['segments', 'transaction_hashes']))
);

-- One row that relates broker time to the machine's clocks; see Timeline.
CREATE TABLE clock (
  only_row boolean NOT NULL DEFAULT true,
  -- In this boot of the owner's machine, broker time was base_micros when the monotonic clock read base_nanos.
  boot_id text NOT NULL DEFAULT '',
  base_micros bigint NOT NULL DEFAULT 0,
  base_nanos bigint NOT NULL DEFAULT 0,
  -- Three numbers for each period: its start, its offset from the wall clock, and the estimated outage before it.
  periods bigint[] NOT NULL DEFAULT '{0,0,0}'::bigint[],
  PRIMARY KEY (only_row),
  CONSTRAINT clock_only_row_check CHECK (only_row)
);

-- One row with the newest safeTime that a reader was told. Every later owner gives its messages later timestamps.
CREATE TABLE safe_time (
  only_row boolean NOT NULL DEFAULT true,
  told_micros bigint NOT NULL,
  generation bigint NOT NULL DEFAULT 0,
  -- How far the versions of entries are ahead of broker time, after a tenant has come from a cell with a later time.
  version_lead bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (only_row, generation),
  CONSTRAINT safe_time_only_row_check CHECK (only_row)
) WITH (fillfactor = 10, vacuum_truncate = off);

-- One row with the tenants that use the most disk space, and the stored and dead bytes of each together; see DiskUsage.
CREATE TABLE disk_usage (
  id boolean NOT NULL DEFAULT true,
  tenants uuid[] NOT NULL,
  bytes bigint[] NOT NULL,
  PRIMARY KEY (id),
  CONSTRAINT disk_usage_id_check CHECK (id)
);

-- The switches by which an operator pauses pushes, pops or a feature, for all brokers of the database. A switch without
-- a row is off.
CREATE TABLE maintenance (
  name text NOT NULL,
  enabled boolean NOT NULL,
  changed_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (name)
);

-- The generation for an update of a row. It rises only after the row has moved to another page, to the next number
-- whose lowest byte is that of the page's number. So an update that stays in its page changes no index.
CREATE FUNCTION next_generation(generation bigint, place tid)
 RETURNS bigint
 LANGUAGE sql
 IMMUTABLE
RETURN (generation + ((get_byte(tidsend(place), 3) - generation) & (255)::bigint));

-- The bytes that a dead letter counts towards its tenant's storage quota. The class Rows computes the same sum.
CREATE FUNCTION dead_letter_bytes(payload bytea, headers bytea, transaction_id bytea, error text)
 RETURNS bigint
 LANGUAGE sql
 IMMUTABLE
RETURN (((((256)::bigint + octet_length(payload)) + COALESCE(octet_length(headers),
    0)) + octet_length(transaction_id)) + octet_length(error));

-- The bytes that a trace counts towards its tenant's storage quota. The class Rows computes the same sum.
CREATE FUNCTION trace_bytes(data text, transaction_id bytea, event_type text, names text[])
 RETURNS bigint
 LANGUAGE sql
 IMMUTABLE
RETURN (((((256)::bigint + octet_length(data)) + octet_length(transaction_id)) + octet_length(event_type)) + (256 * cardinality(names)));

-- Records each change of dead_letters in dead_letter_changes, including those by a move or by an operator's DELETE.
CREATE FUNCTION note_dead_letters()
 RETURNS trigger
 LANGUAGE plpgsql
AS $$
DECLARE
  sign integer := CASE TG_OP WHEN 'INSERT' THEN 1 ELSE -1 END;
BEGIN
  IF current_setting('session_replication_role') = 'replica' THEN
    IF EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = 'queen.dead_letter_changes'::regclass) THEN
      RETURN NULL;
    END IF;
  END IF;
  IF TG_OP = 'TRUNCATE' THEN
    DELETE FROM queen.dead_letter_changes;
    DELETE FROM queen.dead_letter_sums;
  ELSE
    INSERT INTO queen.dead_letter_changes (queue_id, partition_id, letters, bytes)
    SELECT queue_id, partition_id, sign * count(*),
      sign * sum(queen.dead_letter_bytes(payload, headers, transaction_id, error))
    FROM changed
    GROUP BY queue_id, partition_id;
  END IF;
  RETURN NULL;
END
$$;
