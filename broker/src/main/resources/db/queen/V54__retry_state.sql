-- What finds a poison message. unanswered: the leases in a row that have expired. alone: the message is delivered
-- without others. lease_size: the messages of its last lease; 0 for unknown, -1 after a change of the deadline.
ALTER TABLE open_messages
  ADD COLUMN unanswered integer NOT NULL DEFAULT 0,
  ADD COLUMN lease_size integer NOT NULL DEFAULT 0,
  ADD COLUMN alone boolean NOT NULL DEFAULT false;

-- The same for a span, null until its first failure. singly_up_to: up to this offset each lease covers one message.
-- retry_at_micros: the end of its retryDelay.
ALTER TABLE cursors
  ADD COLUMN unanswered integer,
  ADD COLUMN singly_up_to bigint,
  ADD COLUMN retry_at_micros bigint;
