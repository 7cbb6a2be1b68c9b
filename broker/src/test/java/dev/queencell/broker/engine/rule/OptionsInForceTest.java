package dev.queencell.broker.engine.rule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.api.http.OptionsDocument;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.storage.Target;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.node.ObjectNode;

/** Tests that each kind of queue shows the options that are in force. */
class OptionsInForceTest {
  private static final Target TARGET = new Target(null, 1, true, null);

  private static ObjectNode json(String fields) {
    return (ObjectNode) Json.mapper().readTree("{" + fields.replace('`', '"') + "}");
  }

  private static QueueOptions apply(QueueOptions current, String fields) {
    return OptionsJson.apply(current, json(fields), false);
  }

  private static QueueOptions queue(String kind) {
    return switch (kind) {
      case "sqs" -> OptionsJson.ofNewSqsQueue(json("`delivery`:`shared`"), SqsOptions.NONE);
      case "target" -> OptionsJson.withTarget(queue("shared"), TARGET);
      default -> apply(null, "`delivery`:`%s`".formatted(kind));
    };
  }

  private static List<Long> backoffs(QueueOptions options) {
    return IntStream.of(1, 2, 100).mapToObj(options::retryDelayMs).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "span, '', 3, 1000, 2000, 60000, 8",
    "ordered, '', 3, 1000, 2000, 60000, 8",
    "shared, '', 10, 1000, 2000, 60000, 22",
    "target, '', 12, 5000, 10000, 3600000, 26",
    "sqs, '', 3, 0, 0, 0, 0",
    "sqs, `retryLimit`:5, 5, 0, 0, 0, 0",
    "span, `retryDelay`:0, 3, 0, 0, 0, 8",
    "span, `retryDelay`:90000, 3, 90000, 90000, 90000, 8",
    "span, `retryDelayMax`:0, 3, 1000, 1000, 1000, 8",
    "span, `retryDelayMax`:5000, 3, 1000, 2000, 5000, 8",
    "sqs, `retryDelayMax`:5000, 3, 1000, 2000, 5000, 0",
    "target, `retryDelayMax`:3000, 12, 1000, 2000, 3000, 26"
  })
  void theRetriesFollowTheQueuesKindAndWritingThemBackChangesNothing(
      String kind, String set, int limit, long first, long second, long last, int expiries) {
    var stored = OptionsJson.read(OptionsJson.write(apply(queue(kind), set)));
    var shown = OptionsDocument.of(stored);
    assertEquals(limit, shown.get("retryLimit").intValue());
    assertEquals(first, shown.get("retryDelay").longValue());
    for (var options : List.of(stored, OptionsJson.apply(stored, shown.deepCopy(), true))) {
      assertEquals(shown, OptionsDocument.of(options));
      assertEquals(List.of(first, second, last), backoffs(options));
      assertEquals(expiries, options.unansweredMax());
      assertEquals(0, options.ttl());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "`encryptionEnabled`:false, false, true",
    "`encryptionEnabled`:false, true, true",
    "'', true, true",
    "`encryptionEnabled`:null, false, false",
    "`encryptionEnabled`:null, true, false"
  })
  void onlyNullTurnsEncryptionOff(String sent, boolean replace, boolean isOn) {
    var options = OptionsJson.apply(apply(null, "`encryptionEnabled`:true"), json(sent), replace);
    assertEquals(isOn, OptionsDocument.of(options).get("encryptionEnabled").booleanValue());
    assertFalse(OptionsJson.apply(queue("span"), json(sent), replace).encryptionEnabled());
  }

  @Test
  void anUnsetOptionFollowsAChangeOfModeOrTarget() {
    assertEquals(10, apply(queue("span"), "`delivery`:`shared`").retryLimit());
    assertEquals(queue("shared"), OptionsJson.withTarget(apply(queue("target"), ""), null));
  }

  @ParameterizedTest
  @CsvSource({"false, true, true", "true, false, true", "false, false, false"})
  void bothSwitchesShowWhetherDeadLettersAreKept(boolean one, boolean other, boolean kept) {
    var options = apply(null, "`deadLetterQueue`:%b,`dlqAfterMaxRetries`:%b".formatted(one, other));
    var shown = OptionsDocument.of(options);
    assertEquals(kept, options.deadLetters());
    assertEquals(kept, shown.get("deadLetterQueue").booleanValue());
    assertEquals(kept, shown.get("dlqAfterMaxRetries").booleanValue());
  }

  @ParameterizedTest
  @CsvSource({
    "span, leaseTime, 0, 1",
    "sqs, leaseTime, 0, 0",
    "span, leaseTime, 100000, 86400",
    "span, minPopWaitTime, 100000, 60000",
    "span, retryLimit, -1, 0",
    "span, retryDelay, -1, 0",
    "span, ttl, -1, 0",
    "span, retentionSeconds, -1, 0",
    "span, priority, -1, -1"
  })
  void aClampedNumberShowsAsClamped(String kind, String name, int sent, int shown) {
    var options = apply(queue(kind), "`%s`:%d".formatted(name, sent));
    assertEquals(shown, OptionsDocument.of(options).get(name).intValue());
  }
}
