package dev.queencell.client.internal.http;

import java.io.InterruptedIOException;

/**
 * Cancels one thread's long polls from another thread, without losing a response that is in flight.
 *
 * <p>The connection of a poll that has been sent is half-closed. The server then responds at once
 * without messages, or has responded already, and the thread still reads that response, so no
 * message stays leased to a consumer that never saw it. Only a thread that has sent nothing yet is
 * interrupted. Thread-safe.
 */
public final class Hangup {
  /** The thread that is inside a poll; null between polls. */
  private Thread polling;

  private boolean onConnection;

  /** Half-closes the connection of the request that has been sent; null for none. */
  private Runnable halfClose;

  private boolean requested;

  /** Ends the poll in flight, and prevents all later ones. */
  public synchronized void request() {
    if (requested) {
      return;
    }
    requested = true;
    if (halfClose != null) {
      halfClose.run();
    } else if (polling != null && !onConnection) {
      polling.interrupt();
    }
  }

  /** Begins a poll of the calling thread, which calls {@link #end}; false after a hangup. */
  public synchronized boolean begin() {
    polling = requested ? null : Thread.currentThread();
    return !requested;
  }

  /** The request has a connection, and is about to be written. */
  synchronized void sending() throws InterruptedIOException {
    if (requested) {
      throw new InterruptedIOException("the consumer is closing");
    }
    onConnection = true;
  }

  /** The whole request has been written. */
  synchronized void sent(Runnable halfCloseOfConnection) {
    halfClose = halfCloseOfConnection;
    if (requested) {
      halfClose.run();
    }
  }

  /** The connection goes back to its pool. */
  synchronized void released() {
    halfClose = null;
    onConnection = false;
  }

  /** Ends a poll, and clears the interrupt that a hangup may have left. */
  public synchronized void end() {
    polling = null;
    var ignored = Thread.interrupted();
  }
}
