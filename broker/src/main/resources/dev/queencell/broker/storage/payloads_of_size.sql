-- Either the large or the small rows of a query. The length of a stored value is known without reading the value.
SELECT * FROM (%s) stored WHERE (octet_length(bytes) > ?) = ?
