package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests an outage of the tenant-state service that outlasts each of the proxy's timers: the
 * lifetime of its cached tenants, the retry backoff, the flush of usage to disk, and finally the
 * grace period.
 */
class StateOutageIT {
  private static final int RETRY_MS = 100;
  private static final int FLUSH_MS = 100;

  /** The change feed's own pause. */
  private static final int FEED_RETRY_MS = 250;

  /** First questions that fail side by side, the unknown keys', and the rounds of other parts. */
  private static final int MORE_QUESTIONS = 50;

  /** The grace that is left after the last restart, if that takes as long as the one before. */
  private static final int GRACE_LEFT_MS = 10_000;

  private static final Map<String, String> SETTINGS =
      Map.of(
          "QUEENCELL_PROXY_KNOWN_TTL_MS", "500",
          "QUEENCELL_PROXY_STATE_RETRY_MS", Integer.toString(RETRY_MS),
          "QUEENCELL_PROXY_BATCH_ROWS", "2",
          "QUEEN_PROXY_STALE_GRACE_MS", "600000",
          "QUEEN_PROXY_METER_FLUSH_MS", Integer.toString(FLUSH_MS));

  private static final int TENANTS = 2;
  private static final int FLOWING_MESSAGES = 50;
  private static final int GATEWAY = 502;

  /** A proxy that works has fewer files: one that fills, and one on its way. */
  private static final int UNTOLD_BATCHES = 3;

  private static final Duration DEADLINE = Duration.ofMinutes(2);

  @RegisterExtension final SharedCell shared = new SharedCell(SETTINGS);
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"killed", "frozen"})
  void knownKeysWorkStoppedTenantsStayStoppedAndNothingIsLost(String how) throws Exception {
    var cell = shared.get();
    var outage = new OutageCell(cell, folder, TENANTS, how + "-");
    var load = outage.load(40, 600);
    cell.awaitPushes(load, FLOWING_MESSAGES);
    // The grace of each counts from its last look-up.
    OutageCell.STOPPED.forEach(slug -> outage.await(slug, OutageCell.REFUSED));
    outage.await("known", OutageCell.TAKEN);
    if (how.equals("killed")) {
      cell.state.kill9();
    } else {
      cell.state.pause();
    }
    long beganNs = System.nanoTime();
    long before = cell.proxyMetric("state_requests");
    Await.until("usage fills batches", DEADLINE, () -> cell.spooled().size() >= UNTOLD_BATCHES);
    assertGoesOn(outage);
    long questions = cell.proxyMetric("state_requests") - before;
    long awayMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
    long allowed = awayMs / RETRY_MS + awayMs / FLUSH_MS + awayMs / FEED_RETRY_MS + MORE_QUESTIONS;
    assertTrue(questions <= allowed, "%d in %d ms".formatted(questions, awayMs));
    long restartBeganNs = System.nanoTime();
    cell.restartProxy(SETTINGS);
    long restartNs = System.nanoTime() - restartBeganNs;
    assertGoesOn(outage);
    cell.awaitPushes(load, FLOWING_MESSAGES);
    load.finish();

    cell.restartProxy(
        withGraceMs((System.nanoTime() + restartNs - beganNs) / 1_000_000 + GRACE_LEFT_MS));
    outage.await("known", GATEWAY);
    Await.until("the proxy is not ready", DEADLINE, () -> outage.probe("/ready") == 503);
    assertEquals(200, outage.probe("/live"));
    for (var stopped : OutageCell.STOPPED) {
      assertNotEquals(OutageCell.TAKEN, outage.push(stopped), "the grace ends for all");
    }
    if (how.equals("killed")) {
      cell.startState();
    } else {
      cell.state.resume();
    }
    outage.await("known", OutageCell.TAKEN);
    OutageCell.STOPPED.forEach(slug -> outage.await(slug, OutageCell.REFUSED));
    assertEquals(401, outage.pushUnknown("known"));
    Await.until("usage is told", DEADLINE, () -> cell.spooled().size() < UNTOLD_BATCHES);
    cell.stopProxy();
    assertEquals(List.of(), cell.spooled());
    assertEquals(List.of(), outage.differences());
  }

  private static void assertGoesOn(OutageCell outage) {
    assertEquals(200, outage.probe("/ready"));
    assertEquals(OutageCell.TAKEN, outage.push("known"));
    for (var slug : OutageCell.STOPPED) {
      assertEquals(OutageCell.REFUSED, outage.push(slug), slug);
    }
    int unknown = outage.pushUnknown("known");
    assertTrue(unknown == 401 || unknown == GATEWAY, () -> "an unknown key got " + unknown);
  }

  private static Map<String, String> withGraceMs(long graceMs) {
    var settings = new HashMap<>(SETTINGS);
    settings.put("QUEEN_PROXY_STALE_GRACE_MS", Long.toString(graceMs));
    return settings;
  }
}
