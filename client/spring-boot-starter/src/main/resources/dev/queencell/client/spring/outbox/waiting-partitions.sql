-- Reads the part of queen_outbox_waiting that has this queue.
SELECT DISTINCT partition FROM queen_outbox
WHERE sender = :sender AND queue = :queue AND NOT set_aside AND partition = ANY (:partitions)
