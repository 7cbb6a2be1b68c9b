-- Releases before 0.4 counted storage without the overhead of rows, and reported no holdings. awaits_recount marks a
-- cluster until its first measurement by the present rules, and raised_quota is the override that it got then.
ALTER TABLE storage_states
  ADD COLUMN awaits_recount boolean NOT NULL DEFAULT false,
  ADD COLUMN raised_quota   bigint;

-- No proxy needs to hear of these rows.
SET LOCAL queencell.announces = 'on';

INSERT INTO storage_states (cluster_id, retained_bytes) SELECT id, 0 FROM clusters ON CONFLICT DO NOTHING;
UPDATE storage_states SET awaits_recount = true WHERE holdings IS NULL;
