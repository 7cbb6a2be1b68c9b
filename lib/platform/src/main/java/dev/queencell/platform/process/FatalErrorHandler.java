package dev.queencell.platform.process;

import java.io.PrintStream;

/**
 * The uncaught-exception handler of a service. It halts the process when a platform thread dies of
 * an {@link Error}, or the main thread dies of any exception, because the rest would keep listening
 * without serving. The supervisor then restarts the service. A virtual thread's death, such as a
 * request's, is only logged.
 */
public final class FatalErrorHandler {
  private static final int STATUS = 70;
  private static final String MAIN = "main";

  private FatalErrorHandler() {}

  /**
   * Installs the handler for all threads.
   *
   * @param service the prefix of the log line that explains why the process ends
   */
  @SuppressWarnings("SystemOut")
  public static void of(String service) {
    var out = System.err;
    Thread.setDefaultUncaughtExceptionHandler((thread, cause) -> died(service, out, thread, cause));
  }

  private static void died(String service, PrintStream out, Thread thread, Throwable cause) {
    boolean ends = !thread.isVirtual() && (cause instanceof Error || thread.getName().equals(MAIN));
    try {
      var what = ends ? "exits because its thread" : "keeps running although its thread";
      out.printf("%s: %s %s died of %s%n", service, what, thread.getName(), cause);
      cause.printStackTrace(out);
    } finally {
      if (ends) {
        // No orderly shutdown: the state after an Error can't be trusted, and a kill loses nothing
        // confirmed.
        Runtime.getRuntime().halt(STATUS);
      }
    }
  }
}
