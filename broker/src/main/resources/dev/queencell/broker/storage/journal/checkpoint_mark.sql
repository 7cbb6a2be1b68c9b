-- The mark covers all partitions, so it replaces further marks from before migration V12. By primary key.
WITH gone AS (DELETE FROM queen.checkpoints WHERE lane > 0)
INSERT INTO queen.checkpoints (lane, created_at_micros) VALUES (0, ?)
ON CONFLICT (lane) DO UPDATE SET created_at_micros = excluded.created_at_micros
