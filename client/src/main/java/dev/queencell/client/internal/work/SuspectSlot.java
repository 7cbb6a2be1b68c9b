package dev.queencell.client.internal.work;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lets a process run one suspect at a time: a job that may have crashed a worker. A healthy job
 * that has died with another queue's crashes is a suspect too, and so gets a run without that
 * neighbour. Thread-safe.
 */
final class SuspectSlot {
  static final SuspectSlot OF_PROCESS = new SuspectSlot();

  private volatile CompletableFuture<Void> release = CompletableFuture.completedFuture(null);

  /** Empty if the slot is held; else completing the result releases it. */
  synchronized Optional<CompletableFuture<Void>> tryTake() {
    if (!release.isDone()) {
      return Optional.empty();
    }
    release = new CompletableFuture<>();
    return Optional.of(release);
  }

  /** Waits until the present holder has released the slot, or until the stop. */
  void awaitRelease(CompletableFuture<Void> stop) {
    CompletableFuture.anyOf(release, stop).join();
  }
}
