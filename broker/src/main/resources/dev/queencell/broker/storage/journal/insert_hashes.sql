INSERT INTO queen.transaction_hashes (partition_id, base_offset, bucket, created_at_micros, hashes)
SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::smallint[]), unnest(?::bigint[]), unnest(?::bytea[])
