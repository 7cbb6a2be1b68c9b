-- The id of the last move from or to the cell in the setting queencell.cell, between << and >>. After it comes the slug of
-- a cluster that is moving, unless its place is decided and only the cleaning up fails. Reads the moves of 90 days.
SELECT format('<<%s>>', concat_ws(' ', coalesce(max(id), 0), min(slug) FILTER (
         WHERE state NOT IN ('done', 'undone') AND NOT (state IN ('releasing', 'discarding') AND last_error IS NOT NULL))))
FROM queen_proxy.moves
WHERE current_setting('queencell.cell') IN (source, target);
