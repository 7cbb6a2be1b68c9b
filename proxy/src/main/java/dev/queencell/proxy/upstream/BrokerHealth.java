package dev.queencell.proxy.upstream;

import dev.queencell.http.Json;
import java.io.IOException;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import tools.jackson.databind.node.ObjectNode;

/** Asks a broker how it is. Blocks, at most for a few seconds. Thread-safe. */
final class BrokerHealth {
  /** How a broker is. */
  enum State {
    /** Nothing answers, or it is about to end. */
    AWAY,
    /** It is there, and loads or waits for its database. */
    ANSWERS,
    /** Requests can be sent to it. */
    SERVES,
    /** Another broker owns the queues. */
    STANDS_BY
  }

  private static final long TIMEOUT_MS = 2_000;
  private static final int ANSWER_BYTES_MAX = 64 * 1024;
  private static final int SERVER_ERROR = 500;

  private final HttpCalls calls;

  BrokerHealth(HttpCalls calls) {
    this.calls = calls;
  }

  State of(BrokerAddress broker) {
    var answer = ask(broker, "/health");
    if (answer == null) {
      return State.AWAY;
    }
    if ("stopping".equals(answer.body.path("code").asString(""))) {
      return State.AWAY;
    }
    if ("standby".equals(answer.body.path("role").asString(""))) {
      return State.STANDS_BY;
    }
    return answer.status < SERVER_ERROR ? State.SERVES : State.ANSWERS;
  }

  /** Where the owner is that a standby knows of; null when it knows none but itself. */
  BrokerAddress owner(BrokerAddress standby) {
    var answer = ask(standby, "/status");
    var url = answer == null ? "" : answer.body.path("ownerUrl").asString("");
    var owner = url.isEmpty() ? null : BrokerAddress.ofUrl(url);
    return standby.equals(owner) ? null : owner;
  }

  private record Answer(int status, ObjectNode body) {}

  private Answer ask(BrokerAddress broker, String path) {
    try {
      var answer = calls.send(new HttpGet(broker.url(path)), TIMEOUT_MS, ANSWER_BYTES_MAX);
      return new Answer(answer.status(), Json.readObjectOrEmpty(answer.body()));
    } catch (IOException | IllegalArgumentException e) {
      // The last: a broker may call itself by an address that is none.
      return null;
    }
  }
}
