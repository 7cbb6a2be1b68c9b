package dev.queencell.client;

import java.io.Serial;
import java.lang.invoke.MethodHandles;
import java.util.Arrays;

/**
 * The base class of all failures of a call to the cell. The exceptions that a handler throws, such
 * as {@link PostponeException}, are not among them.
 */
public abstract sealed class QueenClientException extends RuntimeException
    permits QueenException, RolledBackException, SendException {
  @Serial private static final long serialVersionUID = 1;

  /** What to do about a refused {@code complete} that every retry would meet again; else null. */
  private String cure;

  /** Keeps its stack trace: Java 25's launcher of source files hides an exception that has none. */
  QueenClientException(String message, Throwable cause) {
    super(message, cause, false, true);
  }

  /**
   * Whether the server may have executed the call all the same: no response arrived although a
   * request may have, or a gateway or the server failed while handling it.
   */
  public abstract boolean outcomeUnknown();

  /**
   * Initialises every subclass, to work around JDK-8389310: a virtual thread that wakes by an
   * exception can run compiled code that the JVM has discarded. While only one is known, JDK 25.0.3
   * compiles its methods into a caller's catch block, and a virtual thread may still run that code
   * for the first exception of another class.
   */
  static void initialiseSubclasses(Class<?> type) {
    try {
      MethodHandles.lookup().ensureInitialized(type);
    } catch (IllegalAccessException e) {
      throw new LinkageError(e.getMessage(), e);
    }
    if (type.isSealed()) {
      Arrays.stream(type.getPermittedSubclasses())
          .forEach(QueenClientException::initialiseSubclasses);
    }
  }

  @Override
  public String getMessage() {
    return super.getMessage() + (cure == null ? "" : "; no retry can complete this job: " + cure);
  }

  /** Makes the job a dead letter at once if this exception ends its handler. */
  void markIncurable(String whatToDo) {
    cure = whatToDo;
  }

  boolean isIncurable() {
    return cure != null;
  }
}
