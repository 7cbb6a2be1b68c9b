-- A switch without a row is off, so that a new switch needs no migration.
ALTER TABLE maintenance DROP CONSTRAINT maintenance_name_check;

-- Values by key, which the writer changes in the commits of the messages.
--
--   kind    space                 key               due_at_micros       attributes        value
--   kv      namespace             key               expiry              empty             JSON
--   timer   queue's name          timer's key       next try to fire    JSON              payload
--   query   empty                 query's id        none                JSON              empty
--   stream  partition's number    query's id, key   end of its window   empty             JSON
CREATE TABLE entries (
  tenant uuid NOT NULL,
  version bigint NOT NULL,
  created_at_micros bigint NOT NULL,
  updated_at_micros bigint NOT NULL,
  due_at_micros bigint,
  bytes integer NOT NULL,
  kind text COLLATE "C" NOT NULL,
  space text COLLATE "C" NOT NULL,
  key text COLLATE "C" NOT NULL,
  attributes text NOT NULL,
  value bytea NOT NULL,
  PRIMARY KEY (tenant, kind, space, key)
) WITH (
  fillfactor = 85, vacuum_truncate = off, autovacuum_vacuum_scale_factor = 0.05,
  toast.vacuum_truncate = off, toast.autovacuum_vacuum_scale_factor = 0.05
);
CREATE INDEX entries_due ON entries (kind, due_at_micros)
  WHERE due_at_micros IS NOT NULL AND kind IN ('kv', 'timer');

-- The sums of each space that has entries: neither a start nor a list of namespaces reads the entries.
CREATE TABLE entry_spaces (
  tenant uuid NOT NULL,
  entries bigint NOT NULL,
  bytes bigint NOT NULL,
  kind text COLLATE "C" NOT NULL,
  space text COLLATE "C" NOT NULL,
  PRIMARY KEY (tenant, kind, space)
) WITH (fillfactor = 70, vacuum_truncate = off);
CREATE INDEX entry_spaces_partition ON entry_spaces (space) WHERE kind = 'stream';

-- The last version that each owner committed. The next owner counts on from the highest, and learns here whether a
-- commit in doubt happened.
CREATE TABLE entry_marks (
  epoch bigint PRIMARY KEY,
  version bigint NOT NULL
) WITH (fillfactor = 50, vacuum_truncate = off);
