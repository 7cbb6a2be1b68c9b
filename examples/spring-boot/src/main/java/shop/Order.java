package shop;

/** A row of the table, and the payload of its job. */
record Order(long id, String customer, boolean billed) {}
