-- By primary key; locks the one row. Only the journal changes its generation.
UPDATE queen.safe_time SET told_micros = greatest(told_micros, ?), generation = queen.next_generation(generation, ctid)
WHERE only_row AND generation = (SELECT generation FROM queen.safe_time WHERE only_row ORDER BY generation DESC LIMIT 1)
