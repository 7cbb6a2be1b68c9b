-- chose_jobs: the group's own delivery mode is "jobs", and not "span". It applies while its queue has no mode. Each stored
-- queue with a group that has popped has one, so these groups keep their mode.
ALTER TABLE groups ADD COLUMN chose_jobs boolean NOT NULL DEFAULT false;

-- A "sought" group may have a subscribed_from: the time of its last seek, for the backfill that a span can't get.
-- A row of paged_queues ends with an epoch of conversion for each group; see PagingState in the broker.

-- A job's first lease is logged here, and gets a row in open_messages only if it lasts until the next checkpoint. The
-- class LeaseLog has the format of the bytes; the default is an entry without any.
ALTER TABLE cursor_log ADD COLUMN leases bytea NOT NULL DEFAULT '\x00000000';
ALTER TABLE cursor_log ALTER COLUMN leases SET STORAGE EXTERNAL;
