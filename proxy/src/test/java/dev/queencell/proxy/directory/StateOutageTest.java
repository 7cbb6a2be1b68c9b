package dev.queencell.proxy.directory;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class StateOutageTest {
  @Test
  void aPendingRequestCountsUntilAResponseOrUntilItIsOld() {
    var nanos = new AtomicLong();
    var outage = new StateOutage(nanos::get, 2_000);
    assertFalse(outage.isRecent());
    outage.began();
    assertTrue(outage.isRecent());
    outage.ended();
    assertFalse(outage.isRecent());
    outage.began();
    nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
    assertFalse(outage.isRecent());
  }
}
