-- Deletes a bounded number of the names of queues that were deleted some days ago, from the head of
-- deleted_queue_names_age. Skips a row that the journal is writing.
DELETE FROM queen.deleted_queue_names
WHERE ctid = ANY (ARRAY(
  SELECT ctid FROM queen.deleted_queue_names WHERE deleted_at < now() - make_interval(days => ?)
  ORDER BY deleted_at LIMIT ? FOR UPDATE SKIP LOCKED))
