-- The WAL's writes and syncs for counters.sql, in PostgreSQL 14 to 17.
select
  stats_reset::text as generation,
  wal_write as writes,
  (wal_write_time * 1000)::bigint as write_micros,
  wal_sync as fsyncs,
  (wal_sync_time * 1000)::bigint as fsync_micros
from pg_stat_wal
