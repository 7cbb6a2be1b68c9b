package dev.queencell.http.selector;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Selector;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One event loop of the HTTP server, built on Jetty's selector. A connection stays with its
 * selector, so its state needs no lock; only a socket that is upgraded to the proxy's multiplexed
 * protocol may move, and gets a new connection object then. Jetty borrows the selector's thread
 * from a pool, so each task or callback is marked as a <em>turn</em>, which lets code check that it
 * runs on this event loop. A turn must not block.
 */
public final class SelectorThread extends ManagedSelector {
  private static final Logger LOG = LoggerFactory.getLogger(SelectorThread.class);

  /** Tasks that keep submitting tasks let the sockets have their turn after so many rounds. */
  private static final int ROUNDS_MAX = 4;

  /**
   * The tasks that this selector's own turns have submitted. Jetty's queue would have the selector
   * wake itself for them, which takes three system calls. Confined to the selector's thread.
   */
  private final Queue<Runnable> ownTasks = new ArrayDeque<>();

  /** Null for a selector that never delays its turns to batch requests. */
  private final TurnPace pace;

  /** Whether new connections wait. Each takes several turns, and newcomers queue behind a flood. */
  private final BooleanSupplier isOpening;

  private final AtomicInteger unwrittenBytes = new AtomicInteger();

  /** Small: a waiting request keeps a copy of a body that fits, and thousands may wait. */
  private final ByteBuffer readBuffer = ByteBuffer.allocate(4 * 1024);

  private final ByteBuffer writeBuffer = ByteBuffer.allocateDirect(64 * 1024);

  /** Null between turns. Need not be volatile: a thread only checks whether it wrote the value. */
  private Thread inTurn;

  SelectorThread(SelectorManager manager, int id, TurnPace pace, BooleanSupplier isOpening) {
    super(manager, id);
    this.pace = pace;
    this.isOpening = isOpening;
  }

  @Override
  protected int nioSelect(Selector selector, boolean now) throws IOException {
    for (int round = 0; round < ROUNDS_MAX && !ownTasks.isEmpty(); round++) {
      for (int left = ownTasks.size(); left > 0; left--) {
        runLogged(ownTasks.remove());
      }
    }
    boolean isPressed = now || !ownTasks.isEmpty();
    if (pace == null) {
      return super.nioSelect(selector, isPressed);
    }
    long waitNanos = pace.endTurn(selector.keys().size(), System.nanoTime());
    if (waitNanos > 0 && !isPressed && !isOpening.getAsBoolean()) {
      LockSupport.parkNanos(waitNanos);
    }
    int selected = super.nioSelect(selector, isPressed);
    pace.beginTurn(System.nanoTime());
    return selected;
  }

  /** The buffer that this selector's clients are read into, one after the other. */
  public ByteBuffer readBuffer() {
    return readBuffer;
  }

  /** The buffer for the head and a small body of a response, valid until the next response. */
  public ByteBuffer writeBuffer() {
    return writeBuffer;
  }

  /** Whether the caller is in a turn of this selector. */
  public boolean isCurrent() {
    return Thread.currentThread().equals(inTurn);
  }

  /** The bytes of relayed responses that this selector's clients have yet to read. */
  public int unwrittenBytes() {
    return unwrittenBytes.get();
  }

  /** Changes {@link #unwrittenBytes}; any thread may. */
  public void addUnwritten(int bytes) {
    unwrittenBytes.addAndGet(bytes);
  }

  /** Runs a task in a later turn; any thread may call it. */
  public void later(Runnable task) {
    if (isCurrent()) {
      ownTasks.add(task);
    } else {
      TaskBatch.submit(this, task);
    }
  }

  /** Runs a task at once if the caller is in a turn of this selector, else later. */
  public void soonest(Runnable task) {
    if (isCurrent()) {
      task.run();
    } else {
      later(task);
    }
  }

  /** Runs a task as a turn. Only for callbacks that this selector calls. */
  public void now(Runnable task) {
    var outer = inTurn;
    inTurn = Thread.currentThread();
    try {
      task.run();
    } finally {
      inTurn = outer;
    }
  }

  /** Runs a task as a turn and logs its failure, so that the tasks behind it still run. */
  void runLogged(Runnable task) {
    try {
      now(task);
    } catch (RuntimeException | Error e) {
      LOG.error("a task failed on the selector thread", e);
    }
  }
}
