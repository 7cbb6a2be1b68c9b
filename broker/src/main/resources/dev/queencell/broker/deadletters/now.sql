-- PostgreSQL's time, by which dead letters are filed.
SELECT now()
