-- The application's inserts wait while a build waits for its lock, and while it runs.
SELECT set_config('lock_timeout', '1s', true), set_config('statement_timeout', '5s', true)
