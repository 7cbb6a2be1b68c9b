package dev.queencell.broker.api.message;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class PopQueryTest {
  @Test
  void theEngineIsAskedToEndAWaitBeforeTheClientLosesPatience() {
    assertEquals(29_975, PopQuery.engineWaitMs(30_000));
    assertEquals(90, PopQuery.engineWaitMs(100));
    assertEquals(0, PopQuery.engineWaitMs(0));
    assertEquals(29_990, PopQuery.deadlineMs(30_000));
    assertEquals(1000, PopQuery.deadlineMs(100));
  }
}
