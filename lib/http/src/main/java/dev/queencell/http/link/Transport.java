package dev.queencell.http.link;

/**
 * The connection over which an {@link AsyncClient} sends a call: either plain HTTP, with one call
 * at a time, or a link, a connection that multiplexes many.
 */
sealed interface Transport permits ClientConnection, LinkClient {
  /** Resumes reading a call's response. */
  void resume(Call call);

  /** Cancels a call whose response is no longer wanted. */
  void drop(Call call);

  /** Closes the sending side after a call's request; the response is still read. */
  void halfClose(Call call);

  /**
   * True when this transport is older than its call, so the server may have closed it meanwhile.
   */
  boolean isReused();
}
