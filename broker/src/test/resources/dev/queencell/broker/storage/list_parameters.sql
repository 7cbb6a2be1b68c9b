-- name: type_of_the_parameter
SELECT parameter_types[1]::text FROM pg_prepared_statements WHERE statement = current_query() AND 1 = ANY (?::bigint[]);

-- name: elements
SELECT unnest(?::text[]);
