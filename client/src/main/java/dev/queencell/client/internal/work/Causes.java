package dev.queencell.client.internal.work;

import dev.queencell.client.PermanentFailureException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Finds the exception that a handler has failed with. */
public final class Causes {
  private Causes() {}

  /** What a handler has thrown, without the wrappers that futures put around it. */
  public static Throwable unwrapped(Throwable thrown) {
    boolean isWrapper =
        thrown instanceof CompletionException || thrown instanceof ExecutionException;
    return isWrapper && thrown.getCause() != null ? unwrapped(thrown.getCause()) : thrown;
  }

  /** The exception that {@code thrown} only marks as permanent, or else {@code thrown}. */
  public static Throwable unmarked(Throwable thrown) {
    boolean onlyMarks = thrown instanceof PermanentFailureException && thrown.getMessage() == null;
    return onlyMarks && thrown.getCause() != null ? thrown.getCause() : thrown;
  }
}
