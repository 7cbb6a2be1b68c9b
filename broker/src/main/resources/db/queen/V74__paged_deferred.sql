-- What a partition had in open_messages when it was paged out. The columns are null for a partition without such rows,
-- and for one in memory.
--   paged_deferred_rows   The deferred messages of all groups.
--   paged_deferred_bytes  What those rows count towards the storage quota.
--   paged_outliving       The distinct messages among them whose segments retention has deleted.
ALTER TABLE partitions
  ADD COLUMN paged_deferred_rows integer,
  ADD COLUMN paged_outliving integer,
  ADD COLUMN paged_deferred_bytes bigint;
