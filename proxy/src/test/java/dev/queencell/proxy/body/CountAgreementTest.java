package dev.queencell.proxy.body;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.message.ParsedPushes;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.features.ephemeral.ParsedEphemeral;
import dev.queencell.broker.features.kv.ParsedKeys;
import dev.queencell.broker.features.streams.ParsedCycle;
import dev.queencell.broker.features.timers.ParsedTimers;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.PushScan.Shape;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that the proxy counts the same items in a request body as the broker's parsers find there.
 */
class CountAgreementTest {
  private static final int SEEDS = 3_000;

  @ParameterizedTest
  @EnumSource(value = Shape.class, mode = EnumSource.Mode.EXCLUDE, names = "KV")
  void theProxyCountsWhatTheBrokerTakes(Shape shape) {
    int takenWithMessages = 0;
    for (long seed = 0; seed < SEEDS; seed++) {
      var body = new OddBodies(seed * 7_919).next(shape);
      var taken = takenByBroker(shape, body);
      if (taken != null) {
        var said = "seed " + seed + ": ";
        assertCounted(taken, shape, body, () -> said + new String(body, UTF_8));
        takenWithMessages += taken.isEmpty() ? 0 : 1;
      }
    }
    assertTrue(takenWithMessages > SEEDS / 10, "bodies with messages: " + takenWithMessages);
  }

  @ParameterizedTest
  @EnumSource(names = {"KV", "TRANSACTION"})
  void theProxyCountsTheKeysThatTheBrokerWrites(Shape shape) {
    int takenWithWrites = 0;
    for (long seed = 0; seed < SEEDS; seed++) {
      var body = new OddBodies(seed * 7_919).next(shape);
      var taken = keysTakenByBroker(shape, body);
      if (taken != null) {
        var shown = "seed " + seed + ": " + new String(body, UTF_8);
        var found = PushScan.scan(body, shape);
        assertNotNull(found, shown);
        var state = found.state();
        assertEquals(taken.operations() > 0, state.hasKv(), shown);
        if (taken.writes() > 0 || !state.hasTimers()) {
          assertEquals(taken.writes() > 0, state.grows(), shown);
        }
        takenWithWrites += taken.writes() > 0 ? 1 : 0;
      }
    }
    assertTrue(takenWithWrites > SEEDS / 20, "bodies with writes: " + takenWithWrites);
  }

  /** Null when the broker refuses the body. */
  private static ParsedKeys keysTakenByBroker(Shape shape, byte[] body) {
    try {
      return shape == Shape.KV ? ParsedKeys.ofBatch(body) : ParsedPushes.keysOfTransaction(body);
    } catch (HttpProblem | Refusal refusal) {
      return null;
    }
  }

  private static void assertCounted(
      List<PushItem> taken, Shape shape, byte[] body, Supplier<String> shown) {
    var found = PushScan.scan(body, shape);
    assertNotNull(found, shown);
    var sizes = taken.stream().mapToLong(item -> item.payload().length()).summaryStatistics();
    assertEquals(taken.size(), found.messages().count(), shown);
    assertEquals(Math.max(-1, sizes.getMax()), found.messages().largestBytes(), shown);
  }

  /** Null when the broker refuses the body. */
  private static List<PushItem> takenByBroker(Shape shape, byte[] body) {
    try {
      return switch (shape) {
        case PUSH -> ParsedPushes.ofPush(body);
        case TRANSACTION -> ParsedPushes.ofTransaction(body);
        case CYCLE -> ParsedCycle.pushes(body);
        case EPHEMERAL -> ParsedEphemeral.messages(body);
        case TIMERS -> ParsedTimers.ofBatch(body);
        case KV -> List.of();
      };
    } catch (HttpProblem refusal) {
      return null;
    }
  }
}
