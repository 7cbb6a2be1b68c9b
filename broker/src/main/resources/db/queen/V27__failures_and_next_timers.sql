-- Deliveries that ended in a failed acknowledgement or an expired lease. Older minutes count none.
ALTER TABLE queue_minutes ADD COLUMN failures bigint NOT NULL DEFAULT 0;

-- A queue's timers in the order in which they fire.
CREATE INDEX entries_next_timer ON entries (tenant, space, due_at_micros, key) WHERE kind = 'timer';
