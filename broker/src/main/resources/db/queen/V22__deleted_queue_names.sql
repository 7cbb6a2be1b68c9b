-- Deleted queues whose path also reads as a call on another queue. A repeated deletion must not reach that queue.
CREATE TABLE deleted_queue_names (
  tenant uuid NOT NULL,
  name text COLLATE "C" NOT NULL,
  PRIMARY KEY (tenant, name)
);
