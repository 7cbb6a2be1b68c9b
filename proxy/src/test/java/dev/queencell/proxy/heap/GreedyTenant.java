package dev.queencell.proxy.heap;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.TenantState;
import dev.queencell.proxy.features.sqs.SqsRequest;
import dev.queencell.proxy.heap.DrawnInputs.Mood;
import dev.queencell.proxy.heap.GreedyCalls.Call;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URLEncoder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * A tenant that sends random calls through the proxy. It repeats a successful call with new names
 * until the call is refused, returns a lease only by chance, and leaves some responses unread.
 */
final class GreedyTenant implements AutoCloseable {
  /** More than the waiting pops of the plan {@code free}. */
  private static final int UNREAD_MAX = 60;

  private static final int REPEATS_MAX = 5;
  private static final int RESPONSE_TIMEOUT_MS = 120_000;

  /** Observes the response to each call. */
  interface Witness {
    /** Receives a call's response; the request is given as its target and body. */
    void saw(Call call, String request, EdgeClient.Response response);
  }

  private record Request(Call call, String text, DrawnInputs inputs, EdgeClient.Call wire) {}

  private final GreedyCalls calls;
  private final EdgeClient client;
  private final TenantState.Tenant tenant;
  private final SqsRequest.Pair pair;
  private final Witness witness;
  private final KnownNames known = new KnownNames();
  private final Deque<Socket> unread = new ArrayDeque<>();

  GreedyTenant(GreedyCalls calls, EdgeClient client, TenantState.Tenant tenant, Witness witness) {
    this.calls = calls;
    this.client = client;
    this.tenant = tenant;
    this.pair = SqsRequest.Pair.of(client, tenant.key());
    this.witness = witness;
  }

  TenantState.Tenant identity() {
    return tenant;
  }

  /** Sends a call that keeps as much as it can. */
  void hoard(Call call, SplittableRandom random) throws IOException {
    var _ = isServed(request(call, random.nextLong(), random, Mood.HOARDS));
  }

  /** Sends a call once, and as small as it can be. */
  void sendModest(Call call, SplittableRandom random) throws IOException {
    var _ = isServed(request(call, random.nextLong(), random, Mood.MODEST));
  }

  /** Sends a call in one shape, once or many times. */
  void send(Call call, SplittableRandom random) throws IOException {
    long shape = random.nextLong();
    int repeats = call.destroys() || call.onlyReads() ? 1 : 1 + random.nextInt(REPEATS_MAX);
    for (int i = 0; i < repeats; i++) {
      if (!isServed(request(call, shape, random.split(), Mood.VARIES))) {
        return;
      }
    }
    if (!call.destroys() && random.nextInt(8) == 0) {
      for (int i = 0; i < repeats; i++) {
        leaveUnread(request(call, shape, random.split(), Mood.WAITS));
      }
    }
  }

  private Request request(Call call, long shape, SplittableRandom random, Mood mood) {
    var inputs = new DrawnInputs(calls, known, shape, random, mood);
    if (call.action() != null) {
      inputs.aimAt(call.body());
      var body = inputs.draw("", call.body()).toString();
      var signed = SqsRequest.json(call.action().wireName(), body).signed(client, pair);
      return new Request(call, body, inputs, signed);
    }
    inputs.aimAt(call.parameters(), call.body());
    var target = target(call.route().path(), inputs.draw("", call.parameters()));
    var body = call.body().isMissingNode() ? "" : inputs.draw("", call.body()).toString();
    var wire = client.call(call.route().method(), target).as(tenant);
    return new Request(call, target + " " + body, inputs, wire.body(body));
  }

  private static String target(String template, JsonNode parameters) {
    var path = template.replace('<', '{').replace('>', '}');
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    for (var parameter : parameters.properties()) {
      var value = URLEncoder.encode(parameter.getValue().asString(), UTF_8).replace("+", "%20");
      var place = "{" + parameter.getKey() + "}";
      if (path.contains(place)) {
        path = path.replace(place, value);
      } else {
        query.add(parameter.getKey() + "=" + value);
      }
    }
    return path + query;
  }

  private boolean isServed(Request request) throws IOException {
    EdgeClient.Response response;
    try (var socket = request.wire.open()) {
      socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
      response = EdgeClient.read(new BufferedInputStream(socket.getInputStream()), "POST");
    } catch (UncheckedIOException e) {
      // A body that is refused before its end resets the connection.
      return false;
    }
    witness.saw(request.call, request.text, response);
    boolean isJson = String.valueOf(response.header("content-type")).contains("json");
    if (response.status() < 300 && request.call.deletesAQueue()) {
      var asked = request.inputs.asked();
      Stream.of("queue", "QueueUrl")
          .filter(asked::containsKey)
          .forEach(field -> known.forget(asked.get(field).asString()));
    } else if (response.status() < 300
        && response.complete()
        && isJson
        && !request.inputs.hasMadeUpValue()) {
      var told = Json.mapper().readTree(response.body());
      known.learn(request.call.toString(), request.inputs.asked(), told);
    }
    return response.status() < 300;
  }

  private void leaveUnread(Request request) throws IOException {
    unread.add(request.wire.open());
    if (unread.size() > UNREAD_MAX) {
      unread.remove().close();
    }
  }

  /** Closes the connections whose responses are unread. */
  @Override
  public void close() throws IOException {
    while (!unread.isEmpty()) {
      unread.remove().close();
    }
  }
}
