-- Scans the table. A postponed row has no age until it is due. A running application without a name sends its rows
-- within seconds, so only other rows of its kind count as unnamed.
SELECT count(*) FILTER (WHERE NOT set_aside) AS waiting,
       count(*) FILTER (WHERE set_aside) AS set_aside,
       count(*) FILTER (WHERE NOT set_aside AND split_part(sender, '/', 1) = :unnamed
                          AND created_at NOT BETWEEN now() - interval '5s' AND clock_timestamp()) AS unnamed,
       greatest(extract(epoch FROM clock_timestamp() - min(created_at) FILTER (WHERE NOT set_aside)), 0)::bigint AS age_seconds,
       (SELECT error FROM queen_outbox WHERE error IS NOT NULL ORDER BY set_aside, id LIMIT 1) AS error
FROM queen_outbox
