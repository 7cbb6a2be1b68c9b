-- Deletes open messages of partitions that are gone; a bounded number, by primary key.
DELETE FROM queen.open_messages
WHERE ctid = ANY (ARRAY(
  SELECT c.ctid
  FROM unnest(?::bigint[]) AS p (id)
  CROSS JOIN LATERAL (
    SELECT ctid FROM queen.open_messages WHERE partition_id = p.id LIMIT ?
  ) c
  LIMIT ?
))
