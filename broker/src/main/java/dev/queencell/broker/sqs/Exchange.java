package dev.queencell.broker.sqs;

import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Slice;
import dev.queencell.http.selector.ClientWatch;
import java.util.concurrent.Executor;

/**
 * A request and its one answer, whether the request has a thread of its own or not. As an executor
 * it is the thread that serves the request; all methods but {@link #watch} are called there. Of
 * {@link #send}, {@link #refuse} and {@link #passOn} exactly one is called.
 */
sealed interface Exchange extends Executor permits SelectorExchange, ThreadExchange {
  /** The value of a header field; null for none. */
  String header(String name);

  /** The subject of the request's token; null without one. */
  String subject();

  Caller caller();

  void answerHeader(String name, String value);

  /** Detects cheaply that the client disconnects; enough for a short wait. */
  ClientWatch checkDisconnect(Runnable onGone);

  /** Detects a disconnect during a long wait, after {@link #checkDisconnect}; for any thread. */
  ClientWatch watch(Runnable onGone);

  /**
   * Answers with 200.
   *
   * @param share counts a large body until the client has taken it, and is closed then
   * @param onFailed is called when the answer could not be written
   */
  void send(Slice body, Share share, Runnable onFailed);

  void refuse(int status, byte[] body);

  /** Answers a failure as the native API does, so that a proxy or a standby can retry the call. */
  void passOn(RuntimeException failure);
}
