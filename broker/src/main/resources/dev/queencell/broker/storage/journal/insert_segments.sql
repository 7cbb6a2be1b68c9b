INSERT INTO queen.segments (partition_id, base_offset, message_count, codec, bucket, created_at_micros, frames)
SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::integer[]), unnest(?::smallint[]), unnest(?::smallint[]),
  unnest(?::bigint[]), unnest(?::bytea[])
