package dev.queencell.broker.spool;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to replay a tenant's pushes, buffered on disk during an outage, into the database. It
 * distinguishes temporary failures, which are retried, from rejections of a record itself. A record
 * is moved to {@code failed/} only if it is rejected in the last attempt, can't be decoded, or its
 * tenant has moved to another installation.
 *
 * <p>Used by one thread at a time; the results are read after it has ended.
 */
final class ReplayAttempt {
  private static final Logger LOG = LoggerFactory.getLogger(ReplayAttempt.class);

  /** The records that need another attempt, in their order. */
  final List<Batch.Entry> remaining = new ArrayList<>();

  /** Why a record was rejected; null when none was. */
  String rejection;

  boolean isDiskFull;

  private final Replay.Destination destination;
  private final UUID tenant;
  private final boolean isLast;
  private final List<Batch.Entry> givenUp = new ArrayList<>();
  private boolean hasFailedTemporarily;

  ReplayAttempt(Replay.Destination destination, UUID tenant, boolean isLast) {
    this.destination = destination;
    this.tenant = tenant;
    this.isLast = isLast;
  }

  /** Begins the push, and waits for its outcomes on a virtual thread. */
  CompletableFuture<ReplayAttempt> start(List<Batch.Entry> entries, FailedRecords failed) {
    var decoded = new ArrayList<Batch.Entry>();
    entries.forEach(entry -> (entry.record() == null ? givenUp : decoded).add(entry));
    Supplier<List<PushOutcome>> response = decoded.isEmpty() ? List::of : begin(decoded);
    return CompletableFuture.supplyAsync(
        () -> {
          await(decoded, response);
          return finish(failed);
        },
        Thread::startVirtualThread);
  }

  private Supplier<List<PushOutcome>> begin(List<Batch.Entry> entries) {
    return destination.begin(tenant, entries.stream().map(Batch.Entry::item).toList());
  }

  private ReplayAttempt finish(FailedRecords failed) {
    if (!givenUp.isEmpty()) {
      keep(failed);
    } else if (rejection != null) {
      LOG.warn("spooled messages of tenant {} are rejected, and retried: {}", tenant, rejection);
    }
    return this;
  }

  private void await(List<Batch.Entry> entries, Supplier<List<PushOutcome>> response) {
    List<PushOutcome> outcomes;
    try {
      outcomes = response.get();
    } catch (EngineUnavailableException e) {
      unavailable(entries, e);
      return;
    } catch (RuntimeException e) {
      if (entries.size() == 1) {
        reject(entries.getFirst(), e.toString());
      } else {
        pushOneByOne(entries);
      }
      return;
    }
    for (int i = 0; i < entries.size(); i++) {
      var outcome = outcomes.get(i);
      if (outcome.status() != PushOutcome.Status.FAILED) {
        continue;
      }
      if (isTemporary(outcome.failure())) {
        retry(entries.get(i));
      } else {
        reject(entries.get(i), String.valueOf(outcome.failure().text()));
      }
    }
  }

  /** Finds the record that fails the whole push. No record overtakes a temporary failure. */
  private void pushOneByOne(List<Batch.Entry> entries) {
    for (var entry : entries) {
      if (hasFailedTemporarily) {
        retry(entry);
      } else {
        await(List.of(entry), begin(List.of(entry)));
      }
    }
  }

  private void unavailable(List<Batch.Entry> entries, EngineUnavailableException why) {
    if (why.hasMoved()) {
      rejection = "the tenant has left this cell";
      givenUp.addAll(entries);
    } else {
      LOG.debug("spooled messages of tenant {} are delayed: {}", tenant, why.getMessage());
      isDiskFull = why.isForDisk();
      entries.forEach(this::retry);
    }
  }

  private static boolean isTemporary(PushOutcome.Failure failure) {
    return failure.cause() != PushOutcome.Cause.REFUSED
        || PushOutcome.MEMORY_FULL.code().equals(failure.code());
  }

  private void retry(Batch.Entry entry) {
    hasFailedTemporarily = true;
    remaining.add(entry);
  }

  private void reject(Batch.Entry entry, String why) {
    rejection = why;
    (isLast ? givenUp : remaining).add(entry);
  }

  private void keep(FailedRecords failed) {
    try {
      failed.keep(Batch.bodies(givenUp));
      LOG.error(
          "{} spooled messages of tenant {} are moved to failed/: {}",
          givenUp.size(),
          tenant,
          rejection == null ? "they can't be decoded with the loaded encryption keys" : rejection);
    } catch (IOException e) {
      LOG.error("can't write to the spool's failed/: {}", e.toString());
      remaining.addAll(givenUp);
    }
  }
}
