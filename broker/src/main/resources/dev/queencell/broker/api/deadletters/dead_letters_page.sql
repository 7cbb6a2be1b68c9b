-- The ids and sizes of a tenant's dead letters that are older than a position, newest first: the heads of its queues'
-- ranges of dead_letters_queue, merged. Sizes need no read of the payload, and only the errors of the returned rows are
-- searched. The times are clamped to a timestamp's range.
SELECT id, failed_at, payload_bytes, bytes, strpos(lower(error), lower(?7::text)) > 0 AS matches
FROM (
  SELECT d.*
  FROM queen.queues q
  CROSS JOIN LATERAL (
    SELECT id, failed_at, octet_length(payload) AS payload_bytes,
      queen.dead_letter_bytes(payload, headers, transaction_id, error) AS bytes,
      CASE WHEN ?7::text IS NOT NULL THEN error END AS error
    FROM queen.dead_letters
    WHERE queue_id = q.id AND (?3::text IS NULL OR group_name = ?3) AND (?4::text IS NULL OR signature = ?4)
      AND failed_at >= timestamptz 'epoch' + least(greatest(?8::bigint, -1), 1e17) * interval '1 microsecond'
      AND failed_at <= timestamptz 'epoch' + least(greatest(?9::bigint, -1), 1e17) * interval '1 microsecond'
      AND (failed_at, id) < (?10, ?11)
    ORDER BY failed_at DESC, id DESC
    LIMIT ?5::bigint + ?6::bigint
  ) d
  WHERE q.tenant = ?1 AND (?2::text IS NULL OR q.name = ?2)
  ORDER BY d.failed_at DESC, d.id DESC
  LIMIT ?5 OFFSET ?6
) page
ORDER BY failed_at DESC, id DESC
