-- The checkpoints for counters.sql, in PostgreSQL 17 and newer.
select
  stats_reset::text as "checkpointGeneration",
  num_timed as "checkpointsTimed",
  num_requested as "checkpointsRequested",
  write_time::bigint as "checkpointWriteMs",
  sync_time::bigint as "checkpointSyncMs",
  buffers_written as "checkpointBuffers"
from pg_stat_checkpointer
