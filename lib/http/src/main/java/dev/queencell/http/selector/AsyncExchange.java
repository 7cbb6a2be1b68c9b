package dev.queencell.http.selector;

import dev.queencell.platform.HttpProblem;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * One HTTP request and its response, as the non-blocking handlers ({@link AsyncRoutes}) see them.
 * No method blocks. Exactly one of {@link #send}, {@link #sendNothing} and {@link #abandon} must be
 * called, on any thread. As an executor it runs tasks on the selector thread of its connection, so
 * all responses that one database commit completes are written there after a single wake-up.
 */
public interface AsyncExchange extends Executor {
  String method();

  /** The path, not decoded. */
  String path();

  /** The query string, not decoded; null for none. */
  String query();

  /** Bytes of the body, 0 for none; -1 for a chunked body, or with {@code Expect: 100-continue}. */
  long bodyBytes();

  /** The value of a header field; null for none. */
  String header(String name);

  /** The values of all header fields with a name, in their order. */
  List<String> headerValues(String name);

  /** Whether a header field comes more than once. */
  boolean repeats(String name);

  /**
   * Reads the whole body and passes it to a callback, at once if it has already arrived.
   *
   * @param bytes from {@link #bodyBytes}
   * @param whole must not block
   * @param onBroken is called instead when the connection ends within the body
   */
  void readBody(int bytes, Consumer<byte[]> whole, Runnable onBroken);

  /** Adds a header to the response. */
  AsyncExchange responseHeader(String name, String value);

  /**
   * Attaches the message count to the response that is about to be sent. Only a link carries the
   * count.
   *
   * @param count null for none
   */
  default void responseCount(MessageCount count) {}

  /**
   * Responds with JSON, or over HTTP with the {@code Content-Type} that was set before.
   *
   * @param json must not be modified afterwards
   * @param onFailed is called when the response could not be written
   */
  void send(int status, byte[] json, int length, Runnable onFailed);

  /**
   * Sets a stall timeout for a large response that is about to be sent: the response fails when the
   * client reads nothing for so long.
   *
   * @param onOver is called once when the response has been written or has failed
   */
  void watchResponse(long stallMsMax, Runnable onOver);

  /** Responds with a refusal. */
  void send(HttpProblem problem);

  /** Responds with a refusal in another format. The request's body need not have been read. */
  default void refuse(int status, byte[] body) {
    send(status, body, body.length, () -> {});
  }

  /** Responds with 204, without a body. */
  void sendNothing();

  /** Ends the request without a response, because its client has disconnected. */
  void abandon();

  /**
   * Watches the client of a request whose body has been read.
   *
   * @param onGone see {@link ClientWatch}
   */
  ClientWatch watch(Runnable onGone);

  /** Records the subject of the request's token, before a route begins the request. */
  void authenticatedAs(String subject);

  /** The subject of the request's token; null without one. */
  String subject();

  /** The address at the other end of the connection; null where the request came over a link. */
  default InetAddress peer() {
    return null;
  }
}
