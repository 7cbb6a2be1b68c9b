-- The secret of the cell in the setting queencell.cell, in base64 between << and >>, if that cell has another broker than
-- queencell.broker. Empty also in a database without the schema. Reads cells_slug_key.
DO $$
BEGIN
  PERFORM set_config('queencell.token', cell_secret, false)
  FROM queen_proxy.cells
  WHERE slug = current_setting('queencell.cell') AND standby_urls || base_url <> ARRAY[current_setting('queencell.broker')];
EXCEPTION WHEN undefined_table OR undefined_column THEN
  NULL;
END $$;
SELECT format('<<%s>>', translate(encode(convert_to(current_setting('queencell.token', true), 'UTF8'), 'base64'), E'\n', ''));
