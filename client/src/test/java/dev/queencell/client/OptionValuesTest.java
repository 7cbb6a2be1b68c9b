package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.queencell.client.ScriptedServer.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

class OptionValuesTest {
  private enum Counts {
    DELIVERIES;

    @Override
    public String toString() {
      return "deliveries";
    }
  }

  private static List<Object> values() {
    return List.of(
        Optional.of(70),
        Optional.empty(),
        OptionalInt.of(1),
        OptionalLong.empty(),
        OptionalDouble.of(0.5),
        Optional.of(Counts.DELIVERIES),
        Stream.of(2),
        JsonMapper.shared().readTree("{\"a\":[true,\"b\"]}"),
        JsonMapper.shared().readTree("7"),
        JsonMapper.shared().missingNode());
  }

  @Test
  void optionalsEnumsAndTreesAreSentAsTheirValues() {
    try (var server = new ScriptedServer(_ -> Reply.json(200, "{}"));
        var transport = new QueenTransport(server.url())) {
      var client = transport.client(Caller.ANONYMOUS);
      client.configure("q", QueueOptions.UNCHANGED.with("o", values()));
      client.ephemeral().configure("q", Map.of("o", values()));
      var expected = "{\"o\":[70,null,1,null,0.5,\"deliveries\",[2],{\"a\":[true,\"b\"]},7,null]}";
      server
          .seen()
          .forEach(request -> assertTrue(request.body().contains(expected), request::body));
    }
  }

  @Test
  void ignoredOptionsAreNamedInTheLogOnce() {
    var log = (Logger) LoggerFactory.getLogger(QueenClient.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    log.addAppender(lines);
    ScriptedServer.Script script =
        request ->
            Reply.json(
                200,
                request.body().contains("retry_limit")
                    ? "{\"ignoredOptions\":[\"retry_limit\"]}"
                    : "{}");
    try (var server = new ScriptedServer(script);
        var transport = new QueenTransport(server.url())) {
      var client = transport.client(Caller.ANONYMOUS);
      client.configure("mails", QueueOptions.UNCHANGED.retryLimit(9));
      client.configure("jobs", QueueOptions.UNCHANGED.with("retry_limit", 9));
      client.configure("jobs", QueueOptions.UNCHANGED.with("retry_limit", 9));
      assertEquals(
          "[[WARN] the server ignored these options of queue jobs: [\"retry_limit\"]]",
          lines.list.toString());
    } finally {
      log.detachAppender(lines);
    }
  }

  /** A real schedule would take a minute to skip a run. */
  @Test
  void theCauseOfASkippedRunIsRead() {
    var reply = new Reply(200, "{\"found\":true,\"lastError\":\"pushes are paused\"}", Map.of());
    try (var server = new ScriptedServer(request -> reply);
        var transport = new QueenTransport(server.url())) {
      assertEquals(
          "pushes are paused",
          transport.client(Caller.ANONYMOUS).timers().lastError("q", "k").orElseThrow());
    }
  }

  @Test
  void eachIgnoredFieldIsLoggedOnceForATransport() {
    var log = (Logger) LoggerFactory.getLogger(QueenClient.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    log.addAppender(lines);
    var reply = new Reply(200, "{}", Map.of("x-queen-ignored", "seconds, ?x"));
    try (var server = new ScriptedServer(request -> reply);
        var transport = new QueenTransport(server.url())) {
      transport.client(Caller.ANONYMOUS).extendLease("a", 1);
      transport.client(Caller.ANONYMOUS).extendLease("b", 1);

      assertEquals(
          List.of(
              "the server ignored seconds in POST /api/v1/lease/a/extend",
              "the server ignored ?x in POST /api/v1/lease/a/extend"),
          lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
    } finally {
      log.detachAppender(lines);
    }
  }
}
