-- A JSON object with each cell's secret by its slug, in base64 between << and >>. There are few cells.
SELECT format('<<%s>>', translate(encode(convert_to(json_object_agg(slug, cell_secret)::text, 'UTF8'), 'base64'), E'\n', ''))
FROM queen_proxy.cells;
