-- The headers of a dead letter's message: the text of a JSON object, sealed if the payload is. Null for none.
ALTER TABLE queen.dead_letters ADD COLUMN headers bytea;
