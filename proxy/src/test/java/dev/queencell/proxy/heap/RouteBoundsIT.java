package dev.queencell.proxy.heap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.Repeat;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.IsolationCases.Line;
import dev.queencell.proxy.IsolationCases.Things;
import dev.queencell.proxy.TenantState;
import dev.queencell.proxy.features.sqs.SqsRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSize;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that no route or SQS action can exhaust the small heaps of a broker and a proxy. Each is
 * called with the largest bodies, and by fifty clients that request the largest storable items and
 * never read the responses. Both services exit at their first {@code OutOfMemoryError}, as in
 * production, and a second tenant must be served throughout.
 */
class RouteBoundsIT {
  private static final int MIB = 1 << 20;
  private static final int READERS = 50;
  private static final int PROXY_BODY_BYTES_MAX = 16 * MIB;

  /** Of each shape, so many bytes are sent at once: fifty small bodies, or one large one. */
  private static final int SENT_BYTES = 16 * MIB;

  /** The readers have got what they will get when so many calls of the neighbour change nothing. */
  private static final int CALM_CALLS = 10;

  private static final int RESPONSE_TIMEOUT_MS = 120_000;

  @RegisterExtension static final TestDatabase STATE = EdgeBench.stateDatabase();
  @RegisterExtension static final TestDatabase MESSAGES = EdgeBench.brokerDatabase();

  private static SmallCell cell;
  private static Door atBroker;
  private static Door atProxy;
  private static Door neighbour;
  private static Things stored;
  private static SqsRequest.Pair pair;

  /**
   * An endpoint under test: its port, the headers that identify a tenant there, and its body size
   * limit.
   */
  private record Door(int port, String headers, int bodyBytesMax) {
    static Door atProxy(int port, TenantState.Tenant who) {
      var headers = "Host: %s\r\nAuthorization: Bearer %s\r\n".formatted(who.host(), who.key());
      return new Door(port, headers, PROXY_BODY_BYTES_MAX);
    }

    /** Sends a request head, over a connection that buffers little of a response. */
    Socket open(String method, String target, String moreHeaders) throws IOException {
      var socket = new Socket();
      socket.setReceiveBufferSize(16 * 1024);
      socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      var head = "%s %s HTTP/1.1\r\n%s%s\r\n\r\n".formatted(method, target, headers, moreHeaders);
      socket.getOutputStream().write(head.getBytes(UTF_8));
      return socket;
    }

    Socket send(String method, String target, byte[] body) throws IOException {
      var socket = open(method, target, "Content-Length: " + body.length);
      try {
        socket.getOutputStream().write(body);
      } catch (SocketException e) {
        // Refused before its end: the response has arrived, or the connection was reset.
        socket.close();
      }
      return socket;
    }

    JsonNode done(String method, String target, String body) throws IOException {
      try (var socket = send(method, target, body.replace('\'', '"').getBytes(UTF_8))) {
        var response = EdgeClient.read(new BufferedInputStream(socket.getInputStream()), method);
        assertTrue(response.status() < 300, () -> target + ": " + response.text());
        return Json.mapper().readTree(response.body());
      }
    }
  }

  @BeforeAll
  static void startCell() throws IOException {
    cell = new SmallCell(STATE, EdgeBench.brokerOn(MESSAGES).jvmFlag("-Xmx400m"), "-Xmx128m");
    var heavy = cell.bench.state.tenant("bench");
    var named = "Host: localhost\r\nx-queen-tenant: " + heavy.brokerTenantUuid() + "\r\n";
    atBroker = new Door(cell.brokerPort, named, Integer.MAX_VALUE);
    stored = storeLargestItems();
    atProxy = Door.atProxy(cell.proxyPort, heavy);
    var keys = atProxy.done("POST", "/api/v1/sqs/credentials", "");
    pair =
        new SqsRequest.Pair(
            keys.get("access_key_id").asString(), keys.get("secret_access_key").asString());
    neighbour = Door.atProxy(atProxy.port, cell.bench.state.tenant("bench"));
  }

  @AfterAll
  static void stopCell() {
    cell.close();
  }

  /** The payloads pack well, so that their stored size says nothing of their size in memory. */
  private static Things storeLargestItems() throws IOException {
    atBroker.done("POST", "/api/v1/configure", "{'queue':'q','namespace':'q-ns','task':'q-task'}");
    for (int i = 0; i < 3; i++) {
      var item = "{'queue':'q','partition':'p','transactionId':'t%d','payload':%s}";
      var push = "{'items':[" + item.replace("%d", "" + i).replace("%s", text(16 * MIB)) + "]}";
      atBroker.done("POST", "/api/v1/push", push);
    }
    var popped =
        atBroker.done(
            "GET", "/api/v1/pop/queue/q?batch=3&consumerGroup=g&subscriptionMode=all", "");
    var partitionId = popped.at("/messages/0/partitionId").asString();
    var address = "'partitionId':'" + partitionId + "','transactionId':'t0'";
    atBroker.done("POST", "/api/v1/ack", "{" + address + ",'consumerGroup':'g','status':'dlq'}");
    var letter = atBroker.done("GET", "/api/v1/dlq", "").at("/messages/0/id").asString();
    var query = "{'name':'q','source_queue':'q','config_hash':'h'}";
    var queryId = atBroker.done("POST", "/streams/v1/queries", query).get("query_id").asString();
    for (int i = 0; i < 16; i++) {
      storeBesideMessages(
          address, "'query_id':'%s','partition_id':'%s'".formatted(queryId, partitionId), i);
    }
    var unknown = UUID.randomUUID().toString();
    return new Things("q", "p", "g", "n", "t0", partitionId, unknown, letter, queryId, unknown);
  }

  private static void storeBesideMessages(String message, String stream, int i) throws IOException {
    var key = "k".repeat(i + 1);
    var trace = "{%s,'traceNames':'n','data':%s}".formatted(message, text(MIB / 4));
    atBroker.done("POST", "/api/v1/traces", trace);
    for (var more : List.of("", "1", "2", "3")) {
      var put = "{'forever':true,'value':%s}".formatted(text(MIB / 16));
      atBroker.done("PUT", "/api/v1/kv/q/" + key + more, put);
    }
    var change = "{'type':'upsert','key':'%s','value':%s}".formatted(key, text(MIB - 1024));
    var cycle = "{%s,'consumer_group':'g','state_ops':[%s]}".formatted(stream, change);
    atBroker.done("POST", "/streams/v1/cycle", cycle);
    if (i < 4) {
      var payload = Base64.getEncoder().encodeToString(new byte[MIB]);
      var timer = "'op':'schedule','queue':'q','delayMs':3600000,'txn':'t','timerKey':'" + key;
      atBroker.done("POST", "/api/v1/timers", "[{%s','payload':'%s'}]".formatted(timer, payload));
      var push = "{'queue':'q','messages':[{'payload':%s}]}".formatted(text(2 * MIB));
      atBroker.done("POST", "/api/v1/ephemeral/push", push);
    }
  }

  private static String text(int bytes) {
    return "'" + "x".repeat(bytes - 2) + "'";
  }

  /** Reads first, then pops, and deletions last: each finds the items still there. */
  static List<Route> routes() {
    Comparator<Route> byHarm =
        Comparator.comparing((Route route) -> route.takes() != null)
            .thenComparing(route -> route.repeat() != Repeat.ALWAYS)
            .thenComparing(Route::pops);
    return RouteTable.all().reversed().stream().sorted(byHarm).toList();
  }

  @ParameterizedTest
  @MethodSource("routes")
  void noServiceEndsAndTheNeighbourIsServed(Route route) throws Exception {
    var door = LargestCalls.isForTenants(route) ? atProxy : atBroker;
    var lines = LargestCalls.ordinary(route);
    try {
      for (var line : lines) {
        leaveResponsesUnread(door, route, line);
      }
      if (!route.method().equals("GET")) {
        sendLargestBodies(door, route, lines.getLast());
        // Only the operator can send bodies beyond the proxy's limit, so the gate leaves them out.
        if (route.bodyBytesMax() > door.bodyBytesMax && TestSize.of(false, true)) {
          sendLargestBodies(atBroker, route, lines.getLast());
        }
        refusesALargerBody(door, route, lines.getLast());
        refusesALargerBody(atBroker, route, lines.getLast());
      }
      neighbourIsServed();
    } finally {
      assertTrue(cell.isAlive(), cell::lastWords);
    }
  }

  /** All actions share their parsers. */
  static List<SqsAction> actions() {
    return TestSize.of(
        List.of(SqsAction.SEND_MESSAGE, SqsAction.SEND_MESSAGE_BATCH), List.of(SqsAction.values()));
  }

  @ParameterizedTest
  @MethodSource("actions")
  void noServiceEndsUnderTheLargestBodiesOfAnSqsAction(SqsAction action) throws Exception {
    int available = SqsProtocol.BODY_BYTES_MAX - 100;
    var name = action.wireName();
    var requests =
        List.of(
            SqsRequest.json(
                name,
                "{'QueueUrl':'none','Entries':[%s{}]}".formatted("{},".repeat(available / 3))),
            SqsRequest.form(
                "Action=%s&QueueUrl=none&MessageBody=%s"
                    .formatted(name, "%3C".repeat(available / 3))));
    var sockets = new ArrayList<Socket>();
    for (var request : requests) {
      sockets.add(sendSigned(request));
    }
    for (var socket : sockets) {
      try (socket) {
        int status = status(socket);
        assertTrue(status == 200 || status == 400, () -> name + " was answered " + status);
      }
    }
    neighbourIsServed();
  }

  /** In XML each character of these bodies takes four. */
  @Test
  void noServiceEndsWhenTheLargestSqsMessagesAreReceivedAndNotRead() throws Exception {
    var calls = new ArrayList<SqsRequest>();
    calls.add(SqsRequest.json("CreateQueue", "{'QueueName':'large'}"));
    var send = "{'QueueUrl':'large','MessageBody':'%s'}".formatted("<".repeat(MIB));
    calls.addAll(Collections.nCopies(10, SqsRequest.json("SendMessage", send)));
    for (var call : calls) {
      try (var socket = sendSigned(call)) {
        assertEquals(200, status(socket));
      }
    }
    var receive = "Action=ReceiveMessage&QueueUrl=large&MaxNumberOfMessages=10&VisibilityTimeout=0";
    leaveUnread(receive, () -> sendSigned(SqsRequest.form(receive)));
    neighbourIsServed();
  }

  private static Socket sendSigned(SqsRequest request) throws IOException {
    var door = new Door(atProxy.port, request.headerLines(pair), SqsProtocol.BODY_BYTES_MAX);
    return door.send("POST", "/", request.body());
  }

  private static void leaveResponsesUnread(Door door, Route route, Line line) throws Exception {
    leaveUnread(
        line.toString(),
        () -> {
          // Each pop is the first one of its group, so that all get the same messages.
          var things = route.pops() ? stored.withGroup(UUID.randomUUID().toString()) : stored;
          var body = line.body(things) == null ? "" : line.body(things);
          var target = LargestCalls.target(route, line, things);
          return door.send(route.method(), target, body.getBytes(UTF_8));
        });
  }

  private static void leaveUnread(String what, Callable<Socket> call) throws Exception {
    var readers = new ArrayList<Socket>();
    try {
      for (int i = 0; i < READERS; i++) {
        readers.add(call.call());
      }
      Await.until("a reader is answered", () -> responded(readers) > 0);
      for (int calm = 0; calm < CALM_CALLS && responded(readers) < READERS; ) {
        long before = responded(readers);
        neighbourIsServed();
        calm = responded(readers) == before ? calm + 1 : 0;
      }
      for (var reader : readers) {
        if (isResponded(reader)) {
          assertNotEquals(500, status(reader), what);
        }
      }
    } finally {
      for (var reader : readers) {
        reader.close();
      }
    }
  }

  private static void sendLargestBodies(Door door, Route route, Line line) throws Exception {
    int bytes = Math.min(route.bodyBytesMax(), door.bodyBytesMax);
    var target = LargestCalls.target(route, line, stored);
    var senders = new ArrayList<Callable<Integer>>();
    for (var body : LargestCalls.bodies(line.body(stored), bytes)) {
      for (int i = 0; i < Math.clamp(SENT_BYTES / bytes, 1, READERS); i++) {
        senders.add(() -> {
          try (var socket = door.send(route.method(), target, body)) {
            return socket.isClosed() ? 0 : status(socket);
          }
        });
      }
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var status : threads.invokeAll(senders)) {
        assertNotEquals(500, status.get());
      }
    }
  }

  /** The broker does not look at the body of a call that has no use for one. */
  private static void refusesALargerBody(Door door, Route route, Line line) throws IOException {
    if (door.equals(atProxy) || route.takes() != null || line.body().length() > "{}".length()) {
      var announced = "Expect: 100-continue\r\nContent-Length: " + (route.bodyBytesMax() + 1);
      try (var socket =
          door.open(route.method(), LargestCalls.target(route, line, stored), announced)) {
        assertEquals(413, status(socket));
      }
    }
  }

  private static void neighbourIsServed() throws IOException {
    neighbour.done("POST", "/api/v1/push", "{'items':[{'queue':'q','payload':'quiet'}]}");
    var popped = neighbour.done("GET", "/api/v1/pop/queue/q?autoAck=true", "");
    assertEquals("quiet", popped.at("/messages/0/data").asString());
  }

  private static long responded(List<Socket> readers) {
    return readers.stream().filter(RouteBoundsIT::isResponded).count();
  }

  private static boolean isResponded(Socket reader) {
    try {
      return reader.getInputStream().available() > 0;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static int status(Socket socket) throws IOException {
    var start = new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), UTF_8);
    assertTrue(start.startsWith("HTTP/1.1 "), "the connection ended without an answer");
    return Integer.parseInt(start.substring("HTTP/1.1 ".length()));
  }
}
