-- Counters of one database and of its server since their last reset.
-- The two subqueries, wal-io and checkpoints, depend on PostgreSQL's release.
-- Parameter 1: the name of the broker's database.
-- Reads statistics in shared memory: no index, no lock but the catalogues' own.
-- Without track_wal_io_timing the server's times are 0, which is not what they were: they are null here.
-- A column named ...Generation governs the columns after it: when it changes, they began again at 0.
select
  d.datid::text || '/' || coalesce(d.stats_reset::text, '') as "databaseGeneration",
  d.xact_commit as "commits",
  d.xact_rollback as "rollbacks",
  d.blks_read as "blocksRead",
  d.blks_hit as "blocksHit",
  d.tup_returned as "tuplesReturned",
  d.tup_fetched as "tuplesFetched",
  d.tup_inserted as "tuplesInserted",
  d.tup_updated as "tuplesUpdated",
  d.tup_deleted as "tuplesDeleted",
  d.temp_bytes as "tempBytes",
  w.stats_reset::text as "walGeneration",
  w.wal_records as "walRecords",
  w.wal_fpi as "walFullPageImages",
  w.wal_bytes::bigint as "walBytes",
  w.wal_buffers_full as "walBuffersFull",
  i.generation as "ioGeneration",
  i.writes as "walWrites",
  case when t.timed then i.write_micros end as "walWriteMicros",
  i.fsyncs as "walFsyncs",
  case when t.timed then i.fsync_micros end as "walFsyncMicros",
  c.*
from pg_stat_database d
cross join pg_stat_wal w
cross join (%s) i
cross join (%s) c
cross join (select current_setting('track_wal_io_timing')::boolean as timed) t
where d.datname = ?
