CREATE TABLE IF NOT EXISTS orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  customer text NOT NULL,
  billed boolean NOT NULL DEFAULT false
);

CREATE TABLE IF NOT EXISTS outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  transaction_id uuid NOT NULL DEFAULT gen_random_uuid(),
  queue text NOT NULL,
  partition text NOT NULL,
  payload text NOT NULL
);
