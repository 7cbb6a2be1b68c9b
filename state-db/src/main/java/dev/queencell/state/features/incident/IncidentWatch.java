package dev.queencell.state.features.incident;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.control.TransactionRunner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.node.ObjectNode;

/**
 * Polls the brokers for tenants' incidents, such as stalled consumer groups and dead letters, in
 * two steps. One call per active broker returns the totals of all tenants, also of those not in its
 * memory. A tenant is checked in detail only if its totals have changed or a recheck is due, at
 * most once within the threshold, because a check loads the tenant into the broker's memory. So an
 * abandoned tenant is loaded once, and then only for the daily reminder of an open incident.
 *
 * <p>Only a check opens or ends an incident, so neither a restart nor a tenant's move to another
 * broker repeats a mail. Thread-safe; several processes share the checks.
 *
 * @param thresholdSeconds how long a group must have stalled, or a recurring schedule have skipped
 *     its runs
 */
public record IncidentWatch(TransactionRunner transactions, int thresholdSeconds) {
  private record Found(List<ObjectNode> incidents, Long recheckInSeconds) {}

  private static final Logger LOG = LoggerFactory.getLogger(IncidentWatch.class);
  private static final int ROUNDS_PER_THRESHOLD = 5;
  private static final long INTERVAL_MS_MIN = 1_000;

  /** The bounds of a round for each cell. The checks that have waited longest come first. */
  private static final int ROUND_CHECKS_MAX = 200;

  private static final Duration ROUND = Duration.ofSeconds(30);

  /** The pause between two calls of {@link #run}. */
  public long intervalMs() {
    return Math.max(
        INTERVAL_MS_MIN, TimeUnit.SECONDS.toMillis(thresholdSeconds) / ROUNDS_PER_THRESHOLD);
  }

  public void run() {
    for (var cell :
        transactions.list("standings/cells", String.class, TransactionRunner.ROWS_MAX)) {
      try {
        noteSignals(
            cell, new String(new CellBroker(transactions).backlogs(cell), StandardCharsets.UTF_8));
        checkDue(cell);
      } catch (HttpProblem e) {
        LOG.warn("can't look for incidents in cell {}: {}", cell, e.getMessage());
      }
    }
  }

  /** Schedules the checks of the clusters whose sums differ in the broker's list of backlogs. */
  public void noteSignals(String cell, String backlogsJson) {
    transactions.change(
        tx -> tx.change("incidents/note_signals", cell, backlogsJson, thresholdSeconds));
  }

  /** Takes the check that has been due longest. */
  public Optional<Incidents.Check> claim(String cell) {
    return transactions.write(
        tx -> tx.one("incidents/claim", Incidents.Check.class, cell, thresholdSeconds));
  }

  private void checkDue(String cell) {
    long startedNanos = System.nanoTime();
    for (int i = 0;
        i < ROUND_CHECKS_MAX && System.nanoTime() - startedNanos < ROUND.toNanos();
        i++) {
      var due = claim(cell);
      if (due.isEmpty()) {
        return;
      }
      due.filter(Incidents.Check::served).ifPresent(cluster -> check(cell, cluster));
    }
  }

  private void check(String cell, Incidents.Check cluster) {
    try {
      var response =
          new CellBroker(transactions)
              .incidents(cell, cluster.brokerTenantUuid(), thresholdSeconds);
      var found = Json.mapper().readValue(response, Found.class);
      var recheck =
          Optional.ofNullable(found.recheckInSeconds())
              .map(seconds -> Math.max(seconds, thresholdSeconds));
      transactions.change(
          tx -> Incidents.store(tx, cluster, found.incidents(), recheck.orElse(null)));
    } catch (IOException | HttpProblem | JacksonException e) {
      LOG.warn("can't check cluster {} for incidents: {}", cluster.slug(), e.getMessage());
    }
  }
}
