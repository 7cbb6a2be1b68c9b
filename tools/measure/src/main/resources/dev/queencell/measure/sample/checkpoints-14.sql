-- The checkpoints for counters.sql, in PostgreSQL 14 to 16.
select
  stats_reset::text as "checkpointGeneration",
  checkpoints_timed as "checkpointsTimed",
  checkpoints_req as "checkpointsRequested",
  checkpoint_write_time::bigint as "checkpointWriteMs",
  checkpoint_sync_time::bigint as "checkpointSyncMs",
  buffers_checkpoint as "checkpointBuffers"
from pg_stat_bgwriter
