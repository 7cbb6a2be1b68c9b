-- What the stored transaction keys of a partition may hold, range by range of offsets, as KeyRanges writes it. Made
-- from transaction_hashes for windows that have outgrown memory; empty until then.
ALTER TABLE key_marks ADD COLUMN ranges bytea NOT NULL DEFAULT '';
