-- The client libraries of each version that a proxy has run, which later versions go on serving.
-- A name is the file's path below /console/libraries/.
CREATE TABLE library_files (
  name    text        PRIMARY KEY,
  content bytea       NOT NULL,
  kept_at timestamptz NOT NULL DEFAULT now()
);
