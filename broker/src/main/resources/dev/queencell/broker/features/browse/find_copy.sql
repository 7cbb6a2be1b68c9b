-- A partition's newest straggler with a key, at or below an offset. Scans the partition's open messages by the primary key,
-- up to a number of rows (given twice). If none matches, and the scan has reached that number, returns a row without a frame.
SELECT message_offset, created_at_micros, CASE WHEN matches THEN frame END
FROM (
  SELECT message_offset, created_at_micros, frame,
    key_high = ? AND key_low = ? AND message_offset <= ? AND frame IS NOT NULL AS matches,
    row_number() OVER (ORDER BY group_id, message_offset) AS position
  FROM queen.open_messages
  WHERE partition_id = ?
  ORDER BY group_id, message_offset
  LIMIT ?) scanned
WHERE matches OR position = ?
ORDER BY matches DESC, message_offset DESC
LIMIT 1
