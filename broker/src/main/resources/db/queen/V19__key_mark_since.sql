-- The index skips keys that are older than the window of the moment. Below next_offset it holds every key since this
-- instant; a window that reaches further back builds the index anew. A mark from before counts as whole.
ALTER TABLE key_marks ADD COLUMN since_micros bigint NOT NULL DEFAULT 0;
