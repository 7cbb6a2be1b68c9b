-- Of the next partitions of a queue by name, those that may have a message between two times, and the last one;
-- a range of the unique index. A purge has emptied the partitions that were paged out before its epoch.
SELECT *
FROM (
  SELECT id, name, first_offset, next_offset, paged_epoch IS NULL AS is_loaded,
    created_at_micros <= ?5 AND (paged_epoch IS NULL OR (paged_epoch >= ?6 AND paged_written_micros >= ?4
      AND (first_offset < next_offset OR paged_outliving IS NOT NULL))) AS fits,
    row_number() OVER (ORDER BY name) = ?3 AS is_last
  FROM (SELECT * FROM queen.partitions WHERE queue_id = ?1 AND name > ?2 ORDER BY name LIMIT ?3) step
) judged
WHERE fits OR is_last
ORDER BY name
