-- The minutes that the coarsest row of a scope covers, among the rows that touch a span: for each queue of the scope
-- one probe of the primary keys of days and hours. OFFSET 0 keeps the planner from hashing all queues' rows instead.
SELECT coalesce(max(CASE
  WHEN EXISTS (SELECT FROM queen.queue_days WHERE queue_id = q.id AND minute > ?1 - 1440 AND minute < ?2 OFFSET 0)
    THEN 1440
  WHEN EXISTS (SELECT FROM queen.queue_hours WHERE queue_id = q.id AND minute > ?1 - 60 AND minute < ?2 OFFSET 0)
    THEN 60
  END), 1)
FROM queen.queues q
WHERE (?3::uuid IS NULL OR q.tenant = ?3::uuid)
  AND (?4::text IS NULL OR q.name = ?4::text)
  AND (?5::text IS NULL OR q.namespace = ?5::text)
  AND (?6::text IS NULL OR q.task = ?6::text)
