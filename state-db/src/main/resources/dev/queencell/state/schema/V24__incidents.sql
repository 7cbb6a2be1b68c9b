-- A cluster's open incidents. backlog, dead_letters and last_skip_micros are the signals that its broker reported last;
-- a change sets check_at, when the broker is next asked for the incidents. notices counts the mails of notice_day (UTC).
CREATE TABLE incident_watches (
  cluster_id       uuid    PRIMARY KEY REFERENCES clusters (id) ON DELETE CASCADE,
  mail_enabled     boolean NOT NULL DEFAULT true,
  backlog          bigint  NOT NULL DEFAULT 0,
  dead_letters     bigint  NOT NULL DEFAULT 0,
  last_skip_micros bigint  NOT NULL DEFAULT 0,
  check_at         timestamptz,
  checked_at       timestamptz,
  incidents        jsonb   NOT NULL DEFAULT '[]',
  notice_day       date,
  notices          integer NOT NULL DEFAULT 0
);
CREATE INDEX incident_watches_due ON incident_watches (check_at) WHERE check_at IS NOT NULL;
