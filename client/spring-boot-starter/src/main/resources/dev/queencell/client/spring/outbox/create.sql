CREATE TABLE IF NOT EXISTS queen_outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  sender text NOT NULL,
  queue text NOT NULL,
  partition text,
  transaction_id text NOT NULL,
  payload json NOT NULL,
  headers json NOT NULL,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  due_at timestamptz,
  error text,
  retry_at timestamptz,
  set_aside boolean NOT NULL DEFAULT false
);
CREATE INDEX IF NOT EXISTS queen_outbox_waiting ON queen_outbox (sender, queue, id) WHERE NOT set_aside;
