-- Some traces of a tenant, by primary key, in the order of the ids.
SELECT t.id, t.partition_id, t.transaction_id, t.consumer_group, t.event_type, t.data, t.names, t.created_at_micros
FROM unnest(?::uuid[]) WITH ORDINALITY AS asked (id, place)
JOIN queen.traces t ON t.id = asked.id
WHERE t.tenant = ?
ORDER BY asked.place
