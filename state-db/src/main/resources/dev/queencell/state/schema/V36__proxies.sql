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

-- While the installation is a rehearsal, the one broker that it may call; see Rehearsal.
ALTER TABLE edge_settings ADD COLUMN rehearsal_broker_url text;

CREATE VIEW cells_out_of_reach AS
SELECT l.id, l.slug, s.rehearsal_broker_url
FROM cells l
JOIN edge_settings s ON s.rehearsal_broker_url IS NOT NULL AND l.standby_urls || l.base_url <> ARRAY[s.rehearsal_broker_url];

-- Whether one of the cell's brokers was healthy at the last probe; see CellProbes.
ALTER TABLE cells ADD COLUMN responds boolean NOT NULL DEFAULT true;
