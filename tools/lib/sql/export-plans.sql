-- All plans as JSON in hexadecimal, between << and >>, for import-plans.sql.
SELECT format('<<%s>>', encode(convert_to(jsonb_agg(to_jsonb(p) - 'id')::text, 'UTF8'), 'hex'))
FROM queen_proxy.plans p;
