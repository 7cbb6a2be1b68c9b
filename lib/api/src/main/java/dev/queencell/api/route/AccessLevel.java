package dev.queencell.api.route;

/**
 * The access level that a route requires of its caller's token at the broker. Each level is a set
 * of roles; the levels are not ordered.
 */
public enum AccessLevel {
  PUBLIC,
  READ_ONLY,
  WRITE_ONLY,
  READ_WRITE,
  ADMIN
}
