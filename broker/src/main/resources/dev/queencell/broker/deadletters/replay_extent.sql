-- How many dead letters a new replay job covers, and the last of them (dead_letters_queue). No row for none.
SELECT count(*) OVER () AS total, failed_at AS last_failed_at, id AS last_id
FROM (
  SELECT failed_at, id
  FROM queen.dead_letters
  WHERE queue_id = ? AND (?::text IS NULL OR group_name = ?) AND (?::text IS NULL OR signature = ?)
    AND group_name <> '__timer__'
    AND failed_at < coalesce(?::timestamptz, 'infinity')
  ORDER BY failed_at, id
  LIMIT ?
) covered
ORDER BY failed_at DESC, id DESC
LIMIT 1
