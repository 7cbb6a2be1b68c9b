-- What memory knew of a queue beyond its other rows, when its tenant was unloaded or the broker stopped; see SavedQueue.
-- The owner deletes the row before it changes anything of the queue. Without the row a queue loads as after a crash, so
-- any row may be deleted. A migration that changes partitions, groups, cursors or open messages must delete all.
CREATE TABLE saved_queues (
  queue_id bigint PRIMARY KEY REFERENCES queues ON DELETE CASCADE,
  state bytea NOT NULL
);
