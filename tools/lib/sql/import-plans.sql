-- Gives a scratch cell the plans that export-plans.sql printed, which are in the setting queencell.plans. The plans may
-- come from an older release, so only the columns that both sides have are written.
DO $$
DECLARE
  plans jsonb := convert_from(decode(current_setting('queencell.plans'), 'hex'), 'UTF8');
BEGIN
  EXECUTE (
    SELECT format('INSERT INTO queen_proxy.plans (%1$s) SELECT %1$s FROM jsonb_populate_recordset(NULL::queen_proxy.plans, $1)
                   ON CONFLICT (code) DO UPDATE SET %2$s',
                  string_agg(quote_ident(attname), ', '), string_agg(format('%1$I = excluded.%1$I', attname), ', '))
    FROM pg_attribute
    WHERE attrelid = 'queen_proxy.plans'::regclass AND jsonb_exists(plans -> 0, attname))
  USING plans;
END
$$;
