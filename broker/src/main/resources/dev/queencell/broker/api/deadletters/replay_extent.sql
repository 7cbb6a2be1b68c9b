-- How many dead letters between two positions a new replay job covers, and the last of them (dead_letters_queue); for
-- a search also their ids. No row for none.
SELECT count(*) OVER () AS total, failed_at AS last_failed_at, id AS last_id,
  array_agg(id) FILTER (WHERE ?9::text IS NOT NULL) OVER () AS ids
FROM (
  SELECT failed_at, id
  FROM queen.dead_letters
  WHERE queue_id = ?1 AND (?2::text IS NULL OR group_name = ?2) AND (?3::text IS NULL OR signature = ?3)
    AND group_name <> '__timer__'
    AND (failed_at, id) > (?4, ?5) AND (failed_at, id) <= (?6, ?7)
    AND (?9::text IS NULL OR strpos(lower(error), lower(?9)) > 0)
  ORDER BY failed_at, id
  LIMIT ?8
) covered
ORDER BY failed_at DESC, id DESC
LIMIT 1
