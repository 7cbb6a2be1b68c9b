package dev.queencell.proxy.edge;

/**
 * How an attempt to send a request to a broker has failed, which decides whether a retry is safe.
 */
enum Trouble {
  /** No connection could be made, so the request was not executed. */
  UNREACHABLE,
  /** The broker reports that it did not execute the request. */
  REFUSED,
  /** The request may have been executed. */
  IN_DOUBT,
  /** The broker did not respond within the timeout. */
  SILENT
}
