-- The proxies that poll the change feed, each with the settings that all must agree on. Unlogged: a poll waits for
-- no disk and no standby, and after a crash every proxy polls again at once.
CREATE UNLOGGED TABLE proxies (
  id        uuid PRIMARY KEY,
  polled_at timestamptz NOT NULL,
  enforce   boolean,
  targets   text
);

-- A proxy polls at least every ten seconds.
CREATE VIEW live_proxies AS SELECT * FROM proxies WHERE polled_at > now() - interval '30 seconds';
