-- The ids and sizes of a tenant's dead letters, newest first: the heads of its queues' ranges of dead_letters_queue,
-- merged. Stops after the row whose payload exceeds a number of bytes; sizes need no read of the payload. "found"
-- counts the rows of the page without that stop. The times are clamped to a timestamp's range.
SELECT id, bytes, found
FROM (
  SELECT id, failed_at, bytes, count(*) OVER () AS found,
    sum(payload_bytes) OVER (ORDER BY failed_at DESC, id DESC) - payload_bytes AS bytes_before
  FROM (
    SELECT d.*
    FROM queen.queues q
    CROSS JOIN LATERAL (
      SELECT id, failed_at, octet_length(payload) AS payload_bytes,
        queen.dead_letter_bytes(payload, headers, transaction_id, error) AS bytes
      FROM queen.dead_letters
      WHERE queue_id = q.id AND (?3::text IS NULL OR group_name = ?3) AND (?4::text IS NULL OR signature = ?4)
        AND (?8::text IS NULL OR strpos(lower(error), lower(?8)) > 0)
        AND failed_at >= timestamptz 'epoch' + least(greatest(?9::bigint, -1), 1e17) * interval '1 microsecond'
        AND failed_at <= timestamptz 'epoch' + least(greatest(?10::bigint, -1), 1e17) * interval '1 microsecond'
      ORDER BY failed_at DESC, id DESC
      LIMIT ?5::bigint + ?6::bigint
    ) d
    WHERE q.tenant = ?1 AND (?2::text IS NULL OR q.name = ?2)
    ORDER BY d.failed_at DESC, d.id DESC
    LIMIT ?5 OFFSET ?6
  ) newest
) page
WHERE bytes_before < ?7
ORDER BY failed_at DESC, id DESC
