-- name: tables
-- The tables of tenants' data that are large enough to free some space, the largest first.
SELECT c.relname AS name, a.attname AS content,
  CASE WHEN a.attstorage = 'e' THEN 8000 ELSE 1900 END AS inline_bytes_max,
  (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
   WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
WHERE c.relnamespace = 'queen'::regnamespace AND c.relkind = 'r'
  AND (regexp_replace(c.relname, '_\d+$', ''), a.attname) IN (
    ('segments', 'frames'), ('transaction_hashes', 'hashes'), ('dead_letters', 'payload'), ('traces', 'data'),
    ('entries', 'value'), ('open_messages', 'frame'), ('transaction_keys', 'key'))
  AND pg_table_size(c.oid) > 1048576
ORDER BY pg_table_size(c.oid) DESC;

-- name: patient
-- PostgreSQL cancels an autovacuum that holds the lock after a second. This session's counts of deleted rows must
-- reach the statistics before those of the vacuum.
SELECT set_config('statement_timeout', '0', false), set_config('lock_timeout', '3s', false), pg_stat_force_next_flush();

-- name: vacuum
VACUUM (TRUNCATE true, INDEX_CLEANUP on, DISABLE_PAGE_SKIPPING %2$s) queen.%1$s;

-- name: shape
-- A page of a TOAST table holds four chunks.
SELECT pg_relation_size(c.oid) / 8192 AS pages, pg_relation_size(t.oid) AS toast_bytes,
  (greatest(t.reltuples, 0) * 2048)::bigint AS toast_live_bytes, pg_stat_get_dead_tuples(t.oid) * 2048 AS toast_dead_bytes
FROM pg_class c JOIN pg_class t ON t.oid = c.reltoastrelid
WHERE c.oid = ('queen.' || ?)::regclass;

-- name: lock
-- Readers go on. A change of a row that is being moved would miss it, so the writer waits. The first lock ends an
-- autovacuum without holding the writer up.
SET LOCAL lock_timeout = '3s';
LOCK queen.%1$s IN SHARE UPDATE EXCLUSIVE MODE;
SET LOCAL lock_timeout = '200ms';
LOCK queen.%1$s IN EXCLUSIVE MODE;

-- name: move
-- Rewrites the last rows of a range of pages, up to a number of bytes; PostgreSQL puts them into the first free space.
-- Rows from the given transaction on have been moved already. A scan of the range of tuple ids.
WITH sized AS (
  SELECT ctid, coalesce(pg_column_size(%2$s), 0) AS bytes
  FROM queen.%1$s
  WHERE ctid >= format('(%%s,0)', ?1::bigint)::tid AND ctid < format('(%%s,0)', ?2::bigint)::tid
    AND age(xmin) > age(?3::bigint::text::xid8::xid)
), picked AS (
  SELECT ctid, bytes FROM (
    SELECT ctid, bytes, sum(bytes) OVER (ORDER BY ctid DESC) - bytes AS before FROM sized WHERE bytes >= ?4
  ) counted
  WHERE before < ?5
), gone AS (
  DELETE FROM queen.%1$s WHERE ctid = ANY (ARRAY(SELECT ctid FROM picked)) RETURNING *
), moved AS (
  INSERT INTO queen.%1$s (%3$s) SELECT %3$s FROM gone RETURNING ctid
)
SELECT coalesce(sum(bytes), 0)::bigint AS bytes,
  coalesce(sum(bytes) FILTER (WHERE bytes > ?6), 0)::bigint AS toast_bytes,
  NOT EXISTS (SELECT FROM moved WHERE ctid >= format('(%%s,0)', ?1::bigint)::tid) AS lower
FROM picked;
