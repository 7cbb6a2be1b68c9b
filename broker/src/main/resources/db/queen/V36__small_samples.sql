-- PostgreSQL analyses a table whenever it has grown by a tenth, which a new or truncated table slot does every few
-- seconds. By default each analysis sorts every column of 30,000 rows. These tables are read by primary key or by time,
-- so 3,000 rows tell the planner enough, and no statement compares frames or hashes. The settings reach the children.
ALTER TABLE segments
  ALTER partition_id SET STATISTICS 10, ALTER base_offset SET STATISTICS 10, ALTER message_count SET STATISTICS 10,
  ALTER codec SET STATISTICS 10, ALTER bucket SET STATISTICS 10, ALTER created_at_micros SET STATISTICS 10,
  ALTER frames SET STATISTICS 0;

ALTER TABLE transaction_hashes
  ALTER partition_id SET STATISTICS 10, ALTER base_offset SET STATISTICS 10, ALTER bucket SET STATISTICS 10,
  ALTER created_at_micros SET STATISTICS 10, ALTER hashes SET STATISTICS 0;
