package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.ScriptedServer.Reply;
import dev.queencell.client.internal.http.TraceContext;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.SenderContext;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TraceContextTest {
  private static final String TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736";
  private static final String SPAN_ID = "00f067aa0ba902b7";
  private static final String PARENT = "00-" + TRACE_ID + "-" + SPAN_ID + "-01";

  private record Tracer(Map<String, String> headers)
      implements ObservationHandler<Observation.Context> {
    @Override
    public boolean supportsContext(Observation.Context context) {
      return context instanceof SenderContext;
    }

    @Override
    public void onStart(Observation.Context context) {
      inject((SenderContext<?>) context);
    }

    private <C> void inject(SenderContext<C> sender) {
      headers.forEach((name, value) -> sender.getSetter().set(sender.getCarrier(), name, value));
    }
  }

  private static Map<String, String> context(String parent, String state) {
    return Map.of("traceparent", parent, "tracestate", state);
  }

  /**
   * Sends in each of the four ways under the tracer's context, and checks what each one carried.
   */
  private static void assertSent(Map<String, String> expected, Map<String, String> ofTracer)
      throws InterruptedException {
    var registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(new Tracer(ofTracer));
    ScriptedServer.Script script =
        request ->
            Reply.json(
                200,
                request.target().endsWith("/push")
                    ? "[{\"status\":\"queued\"}]"
                    : "{\"success\":true}");
    try (var server = new ScriptedServer(script);
        var transport = new QueenTransport(server.url())) {
      var client = QueenObservations.observe(transport.client(Caller.ANONYMOUS), registry);
      var message = NewMessage.of("q", "text");
      client.push(new PushBatch().add(message));
      client.transaction(new TransactionBatch());
      client.send(message);
      try (var producer = client.producer()) {
        producer.send(message).join();
      }
      for (var request : server.seen().subList(0, 2)) {
        var sent = new TreeMap<>(request.headers());
        sent.keySet().removeIf(name -> !name.startsWith("trace"));
        assertEquals(expected, sent);
      }
      for (var request : server.seen().subList(2, 4)) {
        var body = Json.tree(request.body().getBytes(StandardCharsets.UTF_8));
        var sent = new TreeMap<String, String>();
        body.at("/items/0/headers")
            .properties()
            .forEach(header -> sent.put(header.getKey(), header.getValue().asString()));
        assertEquals(expected, sent);
      }
    }
  }

  @Test
  void theStateTravelsWithTheParent() throws InterruptedException {
    var context = context(PARENT, "shop=a b,1st@vendor=x:2");
    assertSent(context, context);
  }

  @Test
  void aTimerCarriesTheContextAndAScheduleDoesNot() {
    var registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(new Tracer(context(PARENT, "a=1")));
    var payload = JsonBytes.ascii("1");
    try (var server = new ScriptedServer(request -> Reply.json(200, "{\"results\":[]}"));
        var transport = new QueenTransport(server.url())) {
      QueenObservations.observe(transport.client(Caller.ANONYMOUS), registry)
          .timers()
          .apply(
              List.of(
                  TimerOperation.schedule("q", "once", 0, payload),
                  TimerOperation.schedule("q", "daily", Cron.of("0 3 * * *"), payload),
                  TimerOperation.cancel("q", "old")));
      var body = server.seen().getFirst().body().getBytes(StandardCharsets.UTF_8);
      var sent = Json.tree(body);
      assertEquals(PARENT, sent.at("/operations/0/traceparent").asString());
      assertEquals("a=1", sent.at("/operations/0/tracestate").asString());
      assertEquals(List.of(PARENT), sent.findValuesAsString("traceparent"));
    }
  }

  @Test
  void theLibraryKeepsWhatACellKeeps() {
    var many =
        IntStream.range(0, 33).mapToObj(i -> "k" + i + "=v").collect(Collectors.joining(","));
    var large = "a=%1$s,b=%1$s,c=1".formatted("x".repeat(255));
    var later = "01" + PARENT.substring(2) + "-";
    for (var parent : List.of(PARENT, later + "x", later + "a,b", later + "x".repeat(65))) {
      for (var state : List.of("a=1, ,b=2", "a=1,Upper=2,b=3", many, large)) {
        var headers = new TreeMap<>(context(parent, state));
        TraceContext.removeInvalid(headers);
        var ofCell = dev.queencell.http.TraceContext.of(parent, state);
        assertEquals(ofCell == null ? Map.of() : context(parent, ofCell.state()), headers);
      }
    }
  }

  @Test
  void anInvalidStateIsLeftOut() throws InterruptedException {
    for (var state : List.of("", "novalue", "Upper=1", "a=1\r\nb=2", "a=é")) {
      assertSent(Map.of("traceparent", PARENT), context(PARENT, state));
    }
  }

  @Test
  void anInvalidParentIsLeftOutWithItsState() throws InterruptedException {
    for (var parent :
        List.of(
            "none",
            PARENT + "-more",
            "ff" + PARENT.substring(2),
            PARENT.replace(TRACE_ID, "0".repeat(32)),
            PARENT.replace(SPAN_ID, "0".repeat(16)))) {
      assertSent(Map.of(), context(parent, "a=1"));
    }
    assertSent(Map.of(), Map.of("tracestate", "a=1"));
  }
}
