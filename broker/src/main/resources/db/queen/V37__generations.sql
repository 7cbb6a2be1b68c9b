-- While any session holds an old snapshot, PostgreSQL keeps every version of a row. A look-up by key visits all
-- versions with that key, and so does the check of a unique index. The keys of rows that change again and again
-- therefore end in a generation, and the writer reads the index backwards, to meet the newest version first.
--
-- A row's generation rises when the row has moved to another page: to the next number whose lowest byte is that of
-- the page's number. So no key has more versions than a page or two hold, and a row that stays in its page, as
-- nearly all do without an old snapshot, changes no index.
CREATE FUNCTION next_generation(generation bigint, place tid) RETURNS bigint
LANGUAGE sql IMMUTABLE
RETURN generation + ((get_byte(tidsend(place), 3) - generation) & 255);

-- An index that deduplicates returns the versions of one key oldest first, also when it is read backwards.
ALTER TABLE cursors
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT cursors_pkey,
  ADD PRIMARY KEY (partition_id, group_id, generation) WITH (deduplicate_items = off);

ALTER TABLE open_messages
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT open_messages_pkey,
  ADD PRIMARY KEY (partition_id, group_id, message_offset, generation) WITH (deduplicate_items = off);

ALTER TABLE partitions
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT partitions_pkey,
  DROP CONSTRAINT partitions_queue_id_name_key,
  ADD PRIMARY KEY (id, generation) WITH (deduplicate_items = off),
  ADD UNIQUE (queue_id, name, generation);

ALTER TABLE entries
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT entries_pkey,
  ADD PRIMARY KEY (tenant, kind, space, key, generation) WITH (deduplicate_items = off);

ALTER TABLE entry_spaces
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT entry_spaces_pkey,
  ADD PRIMARY KEY (tenant, kind, space, generation) WITH (deduplicate_items = off);

ALTER TABLE entry_marks
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT entry_marks_pkey,
  ADD PRIMARY KEY (epoch, generation);

ALTER TABLE trace_sums
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT trace_sums_pkey,
  ADD PRIMARY KEY (tenant, generation);

ALTER TABLE replay_jobs
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT replay_jobs_pkey,
  ADD PRIMARY KEY (id, generation);

ALTER TABLE safe_time
  ADD COLUMN generation bigint NOT NULL DEFAULT 0,
  DROP CONSTRAINT safe_time_pkey,
  ADD PRIMARY KEY (only_row, generation);
