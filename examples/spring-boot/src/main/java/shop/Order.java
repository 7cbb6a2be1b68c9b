package shop;

/**
 * A customer's order: a row of the table {@code orders}, and the payload of its billing message.
 */
record Order(long id, String customer, boolean billed) {}
