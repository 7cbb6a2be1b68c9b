-- Counts the next paged-out partitions of a queue that were written or created in the hour, day and week before an
-- instant; a bounded range of partitions_by_write. No row at the end.
WITH page AS (
  SELECT paged_written_micros, name, newest_at_micros, created_at_micros FROM queen.partitions
  WHERE queue_id = ?1 AND paged_written_micros IS NOT NULL AND (paged_written_micros, name) > (?2, ?3::text)
  ORDER BY paged_written_micros, name LIMIT ?4)
SELECT last.*, sums.*
FROM (SELECT paged_written_micros AS micros, name FROM page ORDER BY 1 DESC, 2 DESC LIMIT 1) last, (
  SELECT count(*) FILTER (WHERE newest_at_micros >= ?5::bigint - 3600000000) AS in_hour,
    count(*) FILTER (WHERE newest_at_micros >= ?5::bigint - 86400000000) AS in_day,
    count(*) FILTER (WHERE newest_at_micros >= ?5::bigint - 604800000000) AS in_week,
    count(*) FILTER (WHERE created_at_micros >= ?5::bigint - 86400000000) AS created_in_day,
    coalesce(min(nullif(newest_at_micros, 0)), 0) AS oldest_micros, max(newest_at_micros) AS newest_micros
  FROM page) sums
