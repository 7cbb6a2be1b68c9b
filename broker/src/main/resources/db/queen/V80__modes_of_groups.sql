-- chose_jobs: the group's own delivery mode is "jobs", and not "span". It applies while its queue has no mode. Each stored
-- queue with a group that has popped has one, so these groups keep their mode.
ALTER TABLE groups ADD COLUMN chose_jobs boolean NOT NULL DEFAULT false;

-- A "sought" group may have a subscribed_from: the time of its last seek, for the backfill that a span can't get.
-- A row of paged_queues ends with an epoch of conversion for each group; see PagingState in the broker.
