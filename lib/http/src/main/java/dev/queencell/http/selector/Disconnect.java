package dev.queencell.http.selector;

/**
 * Records whether the client of one request has closed or half-closed its connection, and notifies
 * a registered callback once. Thread-safe.
 */
public final class Disconnect implements ClientWatch {
  private boolean happened;

  /** Null while no watch is open. */
  private Runnable onGone;

  /** Opens the watch, or replaces its callback. An earlier disconnect is reported at once. */
  public ClientWatch watch(Runnable callback) {
    synchronized (this) {
      if (!happened) {
        onGone = callback;
        return this;
      }
    }
    callback.run();
    return this;
  }

  public synchronized boolean isWatched() {
    return onGone != null;
  }

  /** Reports the disconnect under the lock, so never after the watch is closed. */
  public synchronized void report() {
    happened = true;
    var callback = onGone;
    onGone = null;
    if (callback != null) {
      callback.run();
    }
  }

  @Override
  public synchronized void close() {
    onGone = null;
  }
}
