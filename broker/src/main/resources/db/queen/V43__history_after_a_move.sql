-- The move whose history has yet to follow its tenant into this cell. Null once the history is stored, so that a
-- repeated step adds no count twice.
ALTER TABLE tenant_moves ADD COLUMN history_move bigint;
