package dev.queencell.proxy.edge;

import dev.queencell.platform.Interrupts;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.StateUnavailableException;
import java.net.ConnectException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Hides a restart of the tenant-state service from clients, by retrying the requests that the
 * service has not begun to process. Once an outage has lasted 15 s, requests fail at once.
 * Thread-safe; blocks.
 */
final class StateRestart {
  private static final long RESTART_NANOS_MAX = TimeUnit.SECONDS.toNanos(15);
  private static final long RETRY_MS = 250;
  private static final int WAITERS_MAX = 64;

  private final StateClient state;
  private final Semaphore waiters = new Semaphore(WAITERS_MAX);

  StateRestart(StateClient state) {
    this.state = state;
  }

  /** The response to the request's last attempt, or that attempt's exception. */
  StateClient.Response retry(Supplier<StateClient.Response> request) {
    long deadlineNanos = System.nanoTime() + RESTART_NANOS_MAX - state.outageNanos();
    while (true) {
      try {
        var response = request.get();
        if (!isStopping(response) || !backOff(deadlineNanos)) {
          return response;
        }
      } catch (StateUnavailableException e) {
        if (!(e.getCause() instanceof ConnectException) || !backOff(deadlineNanos)) {
          throw e;
        }
      }
    }
  }

  /**
   * Retries a look-up after any failure, since it changes nothing. A service that has just started
   * can exceed its time-out.
   */
  <T> T retryLookUp(Supplier<T> lookUp) {
    long deadlineNanos = System.nanoTime() + RESTART_NANOS_MAX - state.outageNanos();
    while (true) {
      try {
        return lookUp.get();
      } catch (StateUnavailableException e) {
        if (!backOff(deadlineNanos)) {
          throw e;
        }
      }
    }
  }

  private static boolean isStopping(StateClient.Response response) {
    return response.status() == 503 && response.json().path("code").asString("").equals("stopping");
  }

  /** Waits before a retry; false when there is no time or capacity for one. */
  private boolean backOff(long deadlineNanos) {
    if (System.nanoTime() - deadlineNanos >= 0 || !waiters.tryAcquire()) {
      return false;
    }
    try {
      return Interrupts.sleep(RETRY_MS);
    } finally {
      waiters.release();
    }
  }
}
