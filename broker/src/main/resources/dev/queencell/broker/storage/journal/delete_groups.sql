-- By primary key. Retention deletes the group's cursors later.
WITH gone AS (DELETE FROM queen.groups WHERE id = ANY (?) RETURNING id, queue_id)
INSERT INTO queen.group_reclaims (group_id, queue_id) SELECT id, queue_id FROM gone
