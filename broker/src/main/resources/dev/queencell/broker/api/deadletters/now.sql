-- PostgreSQL's time, with which dead letters are stamped.
SELECT now()
