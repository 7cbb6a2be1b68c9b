-- Scans the table, which is empty unless something is wrong.
SELECT count(*) FILTER (WHERE NOT set_aside) AS waiting,
       count(*) FILTER (WHERE set_aside) AS set_aside,
       coalesce(extract(epoch FROM clock_timestamp() - min(created_at) FILTER (WHERE NOT set_aside)), 0)::bigint AS age_seconds,
       (SELECT error FROM queen_outbox WHERE error IS NOT NULL ORDER BY set_aside, id LIMIT 1) AS error
FROM queen_outbox
