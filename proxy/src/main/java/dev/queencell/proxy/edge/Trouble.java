package dev.queencell.proxy.edge;

/** What is known of a request that its broker did not answer as it should. */
enum Trouble {
  /** Nothing answers where the broker should be, so that nothing was done. */
  UNREACHABLE,
  /** The broker says that it did nothing. */
  REFUSED,
  /** It may have been carried out. */
  IN_DOUBT,
  /** The broker did not answer within the timeout. */
  SILENT
}
