-- The newest safeTime that a reader was told. Every later owner stamps its messages above it. One row for ever.
CREATE TABLE safe_time (
  only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
  told_micros bigint NOT NULL
) WITH (fillfactor = 10, vacuum_truncate = off);
INSERT INTO safe_time (told_micros) VALUES (0);

-- The options of declared ephemeral queues. Their messages are never stored.
CREATE TABLE ephemeral_queues (
  tenant uuid NOT NULL,
  name text COLLATE "C" NOT NULL,
  options jsonb NOT NULL,
  PRIMARY KEY (tenant, name)
);
