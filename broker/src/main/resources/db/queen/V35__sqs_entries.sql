-- Entries of the kind 'sqs' expire like keys.
--
--   space           key                                  due_at_micros    attributes
--   queue's name    [message group, ] deduplication id   expiry           the first message's id and offset
--   empty           name of a deleted queue              expiry           empty
DROP INDEX entries_due;
CREATE INDEX entries_due ON entries (tenant, kind, due_at_micros)
  WHERE due_at_micros IS NOT NULL AND kind IN ('kv', 'timer', 'sqs');
