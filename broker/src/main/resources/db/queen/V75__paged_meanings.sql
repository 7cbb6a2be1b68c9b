-- Raises the schema's version, so that an older broker refuses the database. It would misread these rows:
--   partitions    A paged-out partition can have new messages, or wait in a backoff.
--   paged_queues  The state has further fields, and its sums count the backlog of a group that pops partitions by name.
--   A tenant's summary lists the bytes of partitions' rows apart from those of completed messages.
COMMENT ON TABLE paged_queues IS 'The sums and positions of a queue''s paged-out partitions; see PagingState in the broker.';

-- paged_ready: at the partition's last page-out, some group had a backlog there that was not known to be delayed.
-- A group's lap finds those partitions by id. The index has id + 0, so that no plan walks the primary key instead,
-- through the partitions of all queues.
ALTER TABLE partitions ADD COLUMN paged_ready boolean NOT NULL DEFAULT true;

CREATE INDEX partitions_by_turn ON partitions (queue_id, paged_ready, (id + 0)) WHERE paged_epoch IS NOT NULL;
