-- The WAL's writes and syncs for counters.sql, in PostgreSQL 18 and newer.
select
  max(stats_reset)::text as generation,
  sum(writes)::bigint as writes,
  (sum(write_time) * 1000)::bigint as write_micros,
  sum(fsyncs)::bigint as fsyncs,
  (sum(fsync_time) * 1000)::bigint as fsync_micros
from pg_stat_io
where object = 'wal'
