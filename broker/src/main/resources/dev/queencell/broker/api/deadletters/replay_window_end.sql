-- The last of so many dead letters between two positions, whatever their errors (dead_letters_queue). No row for fewer.
SELECT failed_at, id
FROM queen.dead_letters
WHERE queue_id = ?1 AND (?2::text IS NULL OR group_name = ?2) AND (?3::text IS NULL OR signature = ?3)
  AND (failed_at, id) > (?4, ?5) AND (failed_at, id) <= (?6, ?7)
ORDER BY failed_at, id
LIMIT 1 OFFSET ?8::bigint - 1
