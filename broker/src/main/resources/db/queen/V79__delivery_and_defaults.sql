-- The option delivery has the new value "jobs", and is "" unless it was declared. chosenDelivery is the mode of an undeclared
-- queue, and null until its first pop. No stored queue is left to that choice: a declared "span" was stored like the default.
-- A row of paged_queues ends with the epoch of the last change of mode; see PagingState in the broker.
UPDATE queues
SET options = options || jsonb_build_object(
  'delivery', coalesce(nullif(options ->> 'delivery', 'span'), ''),
  'chosenDelivery', 'span');

-- singly_after_failure: a failed batch has set singly_up_to, and no expired lease. Null is false.
ALTER TABLE cursors ADD COLUMN singly_after_failure boolean;

-- A group's mode has the new value "sought": a seek has created the group, and it has never popped.
