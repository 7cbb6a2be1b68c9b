package dev.queencell.http.selector;

import dev.queencell.platform.HttpProblem;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A request of {@link AsyncRoutes} and its one answer. Methods return at once; of {@link #send},
 * {@link #sendNothing} and {@link #abandon} exactly one is called, on any thread. As an executor it
 * is the thread that serves its connection: what one commit has made ready is answered there one
 * after the other, for one wake-up in all.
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
   * Gathers the body and hands it on, at once when it is here already.
   *
   * @param bytes from {@link #bodyBytes}
   * @param whole must not block
   * @param onBroken is called instead when the connection ends inside it
   */
  void readBody(int bytes, Consumer<byte[]> whole, Runnable onBroken);

  /** Adds a header field to the answer. */
  AsyncExchange responseHeader(String name, String value);

  /**
   * States the messages of the answer that is about to be sent. Only a link carries the count.
   *
   * @param count null states nothing
   */
  default void responseCount(MessageCount count) {}

  /**
   * Answers with JSON, or over HTTP with the {@code Content-Type} that was set before.
   *
   * @param json must be left alone from here on
   * @param onFailed is called when the answer could not be written
   */
  void send(int status, byte[] json, int length, Runnable onFailed);

  /**
   * Sets a stall timeout for a large answer that is about to be sent: the answer fails when the
   * client reads nothing for so long.
   *
   * @param onOver is called once when the answer has been written or has failed
   */
  void watchResponse(long stallMsMax, Runnable onOver);

  /** Answers with a refusal. */
  void send(HttpProblem problem);

  /** Answers with a refusal in another form. The request's body need not have been read. */
  default void refuse(int status, byte[] body) {
    send(status, body, body.length, () -> {});
  }

  /** Answers 204, without a body. */
  void sendNothing();

  /** Ends the request without an answer, because its client has disconnected. */
  void abandon();

  /**
   * Watches the client of a request whose body has been read.
   *
   * @param onGone see {@link ClientWatch}
   */
  ClientWatch watch(Runnable onGone);

  /** Records whose token the request came with, before a route begins it. */
  void authenticatedAs(String subject);

  /** The subject of the request's token; null without one. */
  String subject();

  /** The address at the other end of the connection; null where the request came over a link. */
  default InetAddress peer() {
    return null;
  }
}
