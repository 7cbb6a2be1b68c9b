package dev.queencell.broker.engine;

import java.util.concurrent.CompletableFuture;

/**
 * A handle on a pop in progress, through which the caller gets the result or cancels the pop. The
 * future completes at the latest shortly after the request's wait, unless a read, a commit or a
 * lack of memory delays it. A refused pop fails, for example with {@link
 * EngineUnavailableException}.
 */
public interface PopTicket {
  CompletableFuture<PopResult> result();

  /**
   * Ends the wait with an empty result. If messages have been taken for the pop already, their
   * result follows instead, and the client must get it: auto-acknowledged messages are not
   * delivered again. Safe to call at any time.
   */
  void endWait();

  /**
   * Cancels the pop, because its client has gone. Messages that were leased for it meanwhile become
   * available again at once. Safe to call at any time, also after the result.
   */
  void cancel();

  /**
   * Allows a pop without a wait to be held briefly for the next messages. Only a caller that
   * watches the client allows it.
   */
  default void allowHold() {}

  /** Releases the result's segments, once its messages have been copied. Its lease stays known. */
  default void copied() {}
}
