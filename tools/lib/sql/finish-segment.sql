-- Between << and >>: the segment of the WAL with the last commit, which this hands to the archiver.
SELECT format('<<%s>>', pg_walfile_name(pg_switch_wal() - 1));
