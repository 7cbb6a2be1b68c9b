package dev.queencell.broker.engine.rule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.platform.Json;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

class UndeliverableTest {
  private static QueueOptions apply(QueueOptions current, String changes) {
    return OptionsJson.apply(current, (ObjectNode) Json.mapper().readTree(changes), false);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'delayedProcessing':60,'retentionEnabled':true,'retentionSeconds':60}",
        "{'delayedProcessing':60,'maxWaitTimeSeconds':30}",
        "{'delayedProcessing':31536001}",
        "{'windowBuffer':2147483647}",
      })
  void whatCanNeverBeDeliveredIsRefused(String options) {
    var refusal =
        assertThrows(
            OptionRefusedException.class, () -> apply(null, options.replace('\'', '"')), options);
    assertTrue(
        refusal.getMessage().matches("options\\.\\w+ must be .*\\d.*"), refusal.getMessage());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'delayedProcessing':7200,'ttl':3600}",
        "{'delayedProcessing':60,'retentionEnabled':false,'retentionSeconds':60}",
        "{'delayedProcessing':60,'retentionEnabled':true,'retentionSeconds':61}",
        "{'delayedProcessing':60,'completedRetentionSeconds':10,'retentionEnabled':true}",
        "{'windowBuffer':60,'ttl':51,'delayedProcessing':10}",
        "{'windowBuffer':7200}",
        "{'windowBuffer':60,'retentionEnabled':true,'retentionSeconds':10}",
        "{'windowBuffer':60,'maxWaitTimeSeconds':60}",
        "{'windowBuffer':60,'ttl':60}",
        "{'windowBuffer':60,'ttl':50,'delayedProcessing':10}",
        "{'delayedProcessing':-1,'windowBuffer':-1,'maxWaitTimeSeconds':-1}",
      })
  void whatCanBeDeliveredIsTaken(String options) {
    apply(null, options.replace('\'', '"'));
  }

  @Test
  void theOtherOptionMayBeStoredAndWhatIsStoredRefusesNothingElse() {
    var kept = apply(null, "{\"retentionEnabled\":true,\"retentionSeconds\":60}");
    assertThrows(OptionRefusedException.class, () -> apply(kept, "{\"delayedProcessing\":60}"));
    var delayed = apply(null, "{\"delayedProcessing\":60,\"retentionSeconds\":10}");
    assertThrows(OptionRefusedException.class, () -> apply(delayed, "{\"retentionEnabled\":true}"));
    ObjectNode before = Json.mapper().valueToTree(delayed);
    var stored = OptionsJson.read(before.put("retentionEnabled", true).toString());
    assertEquals(7, apply(stored, "{\"leaseTime\":7}").leaseTime());
  }
}
