-- Raises the schema's version, so that an older broker refuses the database. It would misread these rows:
--   partitions    A paged-out partition can have new messages, or wait in a backoff.
--   paged_queues  The state has further fields, and its sums count the backlog of a group that pops partitions by name.
--   A tenant's summary lists the bytes of partitions' rows apart from those of completed messages.
COMMENT ON TABLE paged_queues IS 'The sums and positions of a queue''s paged-out partitions; see PagingState in the broker.';
