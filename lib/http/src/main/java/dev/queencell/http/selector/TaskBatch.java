package dev.queencell.http.selector;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the tasks that one thread submits to selector threads, so that each selector is woken
 * once for all of them.
 */
public final class TaskBatch {
  private static final ThreadLocal<TaskBatch> OPEN = new ThreadLocal<>();

  private final Map<SelectorThread, List<Runnable>> tasks = new LinkedHashMap<>();

  private TaskBatch() {}

  /** Runs an action on the caller's thread, and hands over its submitted tasks at its end. */
  public static void together(Runnable submitting) {
    if (OPEN.get() != null) {
      submitting.run();
      return;
    }
    var batch = new TaskBatch();
    OPEN.set(batch);
    try {
      submitting.run();
    } finally {
      OPEN.set(null);
      batch.tasks.forEach(
          (selector, some) -> selector.submit(_ -> some.forEach(selector::runLogged)));
    }
  }

  /** Hands a task to a selector: with the caller's open batch, or else at once. */
  static void submit(SelectorThread selector, Runnable task) {
    var batch = OPEN.get();
    if (batch == null) {
      selector.submit(_ -> selector.now(task));
    } else {
      batch.tasks.computeIfAbsent(selector, _ -> new ArrayList<>()).add(task);
    }
  }
}
