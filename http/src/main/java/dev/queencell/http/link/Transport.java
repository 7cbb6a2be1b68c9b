package dev.queencell.http.link;

/** What carries calls of an {@link AsyncClient}: a connection one at a time, a link many. */
sealed interface Transport permits ClientConnection, LinkClient {
  /** The receiver of a call takes more of its answer. */
  void resume(Call call);

  /** Nobody waits for a call's answer any more. */
  void drop(Call call);

  /** Ends the sending side behind a call's request; the answer is still read. */
  void halfClose(Call call);

  /** True when it was there before its call, so that it may have ended meanwhile. */
  boolean isReused();
}
