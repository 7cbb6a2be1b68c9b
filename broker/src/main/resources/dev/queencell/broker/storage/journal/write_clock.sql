-- The only row.
UPDATE queen.clock SET boot_id = ?, base_micros = ?, base_nanos = ?, periods = ?::bigint[] WHERE only_row
