-- A partition's newest message with a transaction id among the dead letters (dead_letters_address). OFFSET 0 keeps the
-- planner from walking dead_letters_message for its order.
SELECT message_offset, created_at_micros
FROM (
  SELECT message_offset, created_at_micros
  FROM queen.dead_letters
  WHERE partition_id = ? AND sha256(transaction_id) = sha256(?)
  OFFSET 0) found
ORDER BY message_offset DESC
LIMIT 1
