-- What a dead letter and a trace count towards their tenant's storage: their texts, and a fixed sum for the row and its
-- index entries. The broker's Rows have the same sums.
CREATE FUNCTION dead_letter_bytes(payload bytea, headers bytea, transaction_id bytea, error text) RETURNS bigint
LANGUAGE sql IMMUTABLE
RETURN 256::bigint + octet_length(payload) + coalesce(octet_length(headers), 0) + octet_length(transaction_id)
  + octet_length(error);

CREATE FUNCTION trace_bytes(data text, transaction_id bytea, event_type text, names text[]) RETURNS bigint
LANGUAGE sql IMMUTABLE
RETURN 256::bigint + octet_length(data) + octet_length(transaction_id) + octet_length(event_type)
  + 256 * cardinality(names);

-- A trace's retention counts from kept_since. Traces that are there already get a whole retention from now on.
ALTER TABLE traces ADD COLUMN kept_since timestamptz NOT NULL DEFAULT now();
CREATE INDEX traces_kept_since ON traces (kept_since);

-- The bytes of each tenant's traces, so that a start reads no trace.
CREATE TABLE trace_sums (
  tenant uuid PRIMARY KEY,
  bytes bigint NOT NULL
) WITH (fillfactor = 50, vacuum_truncate = off);

INSERT INTO trace_sums (tenant, bytes)
SELECT tenant, sum(trace_bytes(data, transaction_id, event_type, names)) FROM traces GROUP BY tenant;

-- Both are written in the commit that all tenants share, and lz4 takes a fraction of the default's time.
DO $$
BEGIN
  ALTER TABLE traces ALTER COLUMN data SET COMPRESSION lz4;
  ALTER TABLE dead_letters ALTER COLUMN payload SET COMPRESSION lz4;
EXCEPTION WHEN feature_not_supported THEN
  NULL;
END
$$;
