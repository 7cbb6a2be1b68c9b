-- remind_at is when the open incidents are mailed again. notice_severities has a number for each mail of notice_day.
ALTER TABLE incident_watches
  ADD COLUMN muted_queues      jsonb     NOT NULL DEFAULT '[]',
  ADD COLUMN remind_at         timestamptz,
  ADD COLUMN notice_severities integer[] NOT NULL DEFAULT '{}';

UPDATE incident_watches SET notice_severities = array_fill(0, ARRAY[notices]) WHERE notices > 0;
UPDATE incident_watches
SET remind_at = now() + interval '24 hours', check_at = least(check_at, now() + interval '24 hours')
WHERE mail_enabled AND incidents <> '[]';
