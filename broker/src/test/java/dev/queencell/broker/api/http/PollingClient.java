package dev.queencell.broker.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.RawConnection;
import dev.queencell.testsupport.ApiClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A new tenant's client that long-polls the queue {@code q} with one kind of request on one
 * transport. Each message has a partition of its own, named by its text.
 */
final class PollingClient implements AutoCloseable {
  /** The kinds of long-poll request. */
  enum Kind {
    POP(204, "\"deliveryAttempt\":1"),
    ACK_AND_POP(200, "\"deliveryAttempt\":1"),
    RECEIVE(200, "<Name>ApproximateReceiveCount</Name><Value>1<"),
    FETCH(200, "\"offset\":0"),
    EPHEMERAL_POP(200, "\"attempts\":1");

    final int emptyStatus;

    /** Text that occurs in the response to a message's first delivery. */
    final String firstDelivery;

    Kind(int emptyStatus, String firstDelivery) {
      this.emptyStatus = emptyStatus;
      this.firstDelivery = firstDelivery;
    }

    /** Whether the engine leases its messages. The other kinds always take a thread. */
    boolean isPop() {
      return this != FETCH && this != EPHEMERAL_POP;
    }
  }

  enum Way {
    SELECTOR,
    LINK,
    THREAD
  }

  private final ApiFixture api;
  private final Kind kind;
  private final Way way;
  private final ApiClient wire;
  private final List<RawConnection> connections = new ArrayList<>();

  /**
   * @param api serves the polls
   * @param store keeps the messages
   */
  PollingClient(ApiFixture api, ApiFixture store, Kind kind, Way way) {
    this.api = api;
    this.kind = kind;
    this.way = way;
    this.wire = store.asNewTenant();
    if (kind == Kind.RECEIVE) {
      assertEquals(200, wire.get("/?Action=CreateQueue&QueueName=q").status());
    }
  }

  /** The payload of a message; no other text in a response has its prefix. */
  static String payload(String text) {
    return "payload-of-" + text;
  }

  void push(String text) {
    if (kind == Kind.EPHEMERAL_POP) {
      var body = "{\"queue\":\"q\",\"messages\":[{\"payload\":\"%s\"}]}".formatted(payload(text));
      assertEquals(201, wire.post("ephemeral/push", body).status());
    } else {
      wire.push("q", text, payload(text));
    }
  }

  /** Sends a long poll for a message, on a connection of its own. */
  RawConnection poll(String text, int seconds) throws IOException {
    var wait = "wait=true&timeout=" + seconds * 1000;
    return switch (kind) {
      case POP -> pop(wait);
      case ACK_AND_POP -> send("POST " + popPath() + wait, "", acknowledgement());
      case RECEIVE ->
          send(
              "GET /000000000000/q?Action=ReceiveMessage&AttributeName.1=All&WaitTimeSeconds="
                  + seconds,
              // A call takes a thread unless a header field names its action.
              way == Way.THREAD ? "" : SqsHeaders.ACTION + ": ReceiveMessage\r\n",
              "");
      case FETCH ->
          send(
              "POST /api/v1/fetch",
              "",
              "{\"maxWaitMs\":%d,\"entries\":[{\"queue\":\"q\",\"partition\":\"%s\",\"offset\":0}]}"
                  .formatted(seconds * 1000, text));
      case EPHEMERAL_POP -> send("GET /api/v1/ephemeral/pop?queue=q&" + wait, "", "");
    };
  }

  RawConnection pop(String query) throws IOException {
    return send("GET " + popPath() + query, "", "");
  }

  /** A name with an escape makes a pop take a thread. */
  private String popPath() {
    return "/api/v1/pop/queue/" + (way == Way.THREAD ? "%71" : "q") + "?";
  }

  /** Leases a message of another queue, and returns the body that completes it. */
  private String acknowledgement() {
    var text = UUID.randomUUID().toString();
    wire.push("done", text, text);
    var leased = wire.pop("done", "wait=true&timeout=30000").getFirst();
    return "{\"acknowledgments\":[{\"transactionId\":\"%s\",\"partitionId\":\"%s\",\"leaseId\":\"%s\"}]}"
        .formatted(text, leased.partitionId(), leased.leaseId());
  }

  private RawConnection send(String line, String headers, String body) throws IOException {
    var connection =
        way == Way.LINK ? RawConnection.link(api.port()) : new RawConnection(api.port());
    connections.add(connection);
    return connection.send(line, headers + "x-queen-tenant: " + wire.tenant() + "\r\n", body);
  }

  @Override
  public void close() throws IOException {
    for (var connection : connections) {
      connection.close();
    }
  }
}
