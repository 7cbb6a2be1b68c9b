INSERT INTO queen.queues
  (id, tenant, name, namespace, task, options, bucket_min, bucket_max, hash_bucket_min, hash_bucket_max, created_at, awaited)
VALUES (?, ?, ?, ?, ?, ?::jsonb, ?, ?, ?, ?, to_timestamp(?::double precision / 1000000), ?)
ON CONFLICT (id) DO UPDATE SET namespace = excluded.namespace, task = excluded.task, options = excluded.options,
  bucket_min = excluded.bucket_min, bucket_max = excluded.bucket_max,
  hash_bucket_min = excluded.hash_bucket_min, hash_bucket_max = excluded.hash_bucket_max, created_at = excluded.created_at,
  awaited = excluded.awaited
