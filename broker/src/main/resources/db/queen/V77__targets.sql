-- A queue's options may hold a target, the endpoint to which its messages are delivered; see Target.
-- When a target of an unloaded tenant may next have a message to get; the largest value for never.
ALTER TABLE absent_tenants ADD COLUMN target_due_micros bigint NOT NULL DEFAULT 9223372036854775807;
