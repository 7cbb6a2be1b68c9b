-- How many dead letters a new replay job covers, and the last of them (dead_letters_queue). No row for none.
SELECT count(*) OVER () AS total, failed_at AS last_failed_at, id AS last_id
FROM (
  SELECT failed_at, id
  FROM queen.dead_letters
  WHERE queue_id = ?1 AND (?2::text IS NULL OR group_name = ?2) AND (?3::text IS NULL OR signature = ?3)
    AND (?6::text IS NULL OR strpos(lower(error), lower(?6)) > 0)
    AND group_name <> '__timer__'
    AND failed_at < coalesce(?4::timestamptz, 'infinity')
  ORDER BY failed_at, id
  LIMIT ?5
) covered
ORDER BY failed_at DESC, id DESC
LIMIT 1
