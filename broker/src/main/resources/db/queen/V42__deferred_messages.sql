-- A deferred message waits for its time in its row alone, and the column repeats its due time. The column is null in all
-- other rows, so their updates change no index.
ALTER TABLE open_messages ADD COLUMN deferred_until_micros bigint;

CREATE INDEX open_messages_deferred_due ON open_messages (partition_id, group_id, deferred_until_micros, message_offset)
  WHERE deferred_until_micros IS NOT NULL;

-- For an acknowledgement that names a deferred message by its transaction id.
CREATE INDEX open_messages_deferred_key ON open_messages (partition_id, group_id, key_high, key_low, message_offset)
  WHERE deferred_until_micros IS NOT NULL;
