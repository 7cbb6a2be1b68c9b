package dev.queencell.loader.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.loader.cloud.CloudMode;
import dev.queencell.loader.measure.Counter;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WarmUpTest {
  @ParameterizedTest
  @ValueSource(strings = {"-send=false", "-send=true"})
  void theClientUnderstandsEveryResponseOfTheWarmUp(String option) throws Exception {
    var counters = WarmUp.run(CloudMode.OPTIONS.parse(option), 30);
    assertEquals(Map.of(), counters.errors());
    assertTrue(counters.total.get(Counter.ACCEPTED) > 0);
    assertEquals(counters.total.get(Counter.DELIVERED), counters.total.get(Counter.ACKED));
  }
}
