package dev.queencell.http.link;

/** What carries calls of an {@link AsyncClient}: a connection one at a time, a link many. */
sealed interface Transport permits ClientConnection, LinkClient {
  /** Resumes reading a call's answer. */
  void resume(Call call);

  /** Cancels a call whose answer is no longer wanted. */
  void drop(Call call);

  /** Closes the sending side after a call's request; the answer is still read. */
  void halfClose(Call call);

  /**
   * True when this transport is older than its call, so the server may have closed it meanwhile.
   */
  boolean isReused();
}
