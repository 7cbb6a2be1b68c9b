package dev.queencell.platform.process;

import java.io.PrintStream;

/**
 * Ends the process when one of its threads dies of an {@link Error}, and when its main thread dies
 * at all: what is left would go on listening, and never serve. Whoever supervises the service then
 * starts it anew. Requests' own threads are virtual, and an error in one concerns its request
 * alone.
 */
public final class LastWords {
  private static final int STATUS = 70;
  private static final String MAIN = "main";

  private LastWords() {}

  /**
   * Watches over all threads from here on.
   *
   * @param service begins the line that says why the process ends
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
        // Not in order: what an Error leaves can't be trusted, and a kill loses nothing answered.
        Runtime.getRuntime().halt(STATUS);
      }
    }
  }
}
