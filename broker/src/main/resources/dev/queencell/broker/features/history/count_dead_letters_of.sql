-- Counts all dead letters of a queue (dead_letters_queue) in one pass: together, and by cause, group, retries and
-- day. Of each kind the most frequent values come first, up to a number. Reads no payload.
SELECT kind, value, n, oldest, newest, bytes, kind_values
FROM (
  SELECT *, row_number() OVER (PARTITION BY kind ORDER BY n DESC, value) AS place,
    count(*) OVER (PARTITION BY kind) AS kind_values
  FROM (
    SELECT
      CASE 0 WHEN grouping(signature) THEN 'signature' WHEN grouping(group_name) THEN 'group'
        WHEN grouping(retry_count) THEN 'retryCount' WHEN grouping(day) THEN 'day' ELSE 'all' END AS kind,
      coalesce(signature, group_name, retry_count::text, to_char(day, 'YYYY-MM-DD')) AS value,
      coalesce(sum(n), 0) AS n, min(oldest) AS oldest, max(newest) AS newest, sum(bytes) AS bytes
    FROM (
      SELECT signature, group_name, retry_count, (failed_at AT TIME ZONE 'UTC')::date AS day, count(*) AS n,
        min(failed_at) AS oldest, max(failed_at) AS newest, sum(octet_length(payload)) AS bytes
      FROM queen.dead_letters
      WHERE queue_id = ?1 AND (?2::text IS NULL OR group_name = ?2)
      GROUP BY 1, 2, 3, 4
    ) alike
    GROUP BY GROUPING SETS ((), (signature), (group_name), (retry_count), (day))
  ) counted
) ranked
WHERE place <= ?3
ORDER BY kind, place
