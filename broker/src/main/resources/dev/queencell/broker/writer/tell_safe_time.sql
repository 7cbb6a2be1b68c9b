-- By primary key; locks the one row, which only the journal writes.
UPDATE queen.safe_time SET told_micros = greatest(told_micros, ?) WHERE only_row
