-- The first plans under which a new queue keeps its completed messages for ever. Walks plans_code_key.
SELECT code FROM queen_proxy.plans WHERE default_retention_seconds IS NULL ORDER BY code LIMIT 20
