package dev.queencell.http.selector;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Work on a selector's own thread. Jetty lends that thread from its pool, so a turn is how code
 * knows that it runs there. What runs here must not block.
 */
public final class SelectorTurn {
  private static final Logger LOG = LoggerFactory.getLogger(SelectorTurn.class);
  private static final ThreadLocal<SelectorTurn> OWN = ThreadLocal.withInitial(SelectorTurn::new);

  /** The selector whose turn this thread is running; null outside of turns. */
  private SelectorThread running;

  /** The tasks that are submitted at the end of {@link #together}; null outside of it. */
  private Map<SelectorThread, List<Runnable>> collected;

  private SelectorTurn() {}

  /** Submits a task to a selector's thread; any thread may ask. */
  static void submit(SelectorThread selector, Runnable task) {
    var own = OWN.get();
    if (own.running == selector) {
      selector.ownTasks.add(task);
    } else if (own.collected == null) {
      selector.submit(ignored -> run(selector, task));
    } else {
      own.collected.computeIfAbsent(selector, any -> new ArrayList<>()).add(task);
    }
  }

  /**
   * Runs something on the caller's thread; what it submits is submitted at its end, as one task.
   */
  public static void together(Runnable submitting) {
    var own = OWN.get();
    if (own.collected != null) {
      submitting.run();
      return;
    }
    own.collected = new LinkedHashMap<>();
    try {
      submitting.run();
    } finally {
      var tasks = own.collected;
      own.collected = null;
      tasks.forEach(
          (selector, some) ->
              selector.submit(ignored -> run(selector, () -> some.forEach(SelectorTurn::safely))));
    }
  }

  /** The selector whose turn the caller is in; null for none. */
  static SelectorThread current() {
    return OWN.get().running;
  }

  /** Runs something on the selector's own thread, which is the caller's. */
  static void run(SelectorThread selector, Runnable task) {
    var own = OWN.get();
    if (own.running != null) {
      task.run();
      return;
    }
    own.running = selector;
    try {
      task.run();
    } finally {
      own.running = null;
    }
  }

  /** Like {@link #run}, and logs a failure instead of throwing it. */
  static void runSafely(SelectorThread selector, Runnable task) {
    safely(() -> run(selector, task));
  }

  /** Logs a task's exception or error, so that the remaining tasks of the batch still run. */
  private static void safely(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      LOG.error("something failed on the selector's thread", e);
    }
  }
}
