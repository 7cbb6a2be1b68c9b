-- A transaction's lock also works behind a pooler. The timeout takes it from an instance that is frozen or cut off.
SELECT pg_try_advisory_xact_lock('queen_outbox'::regclass::oid::int, hashtext(:sender))
FROM set_config('idle_in_transaction_session_timeout', '1min', true)
