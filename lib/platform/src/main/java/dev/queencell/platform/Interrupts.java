package dev.queencell.platform;

/**
 * Runs blocking waits without the checked {@code InterruptedException}: an interrupt ends the wait
 * with the result false, and the thread's interrupt flag stays set.
 */
public final class Interrupts {
  /** An interruptible blocking operation, which returns whether the awaited event has happened. */
  @FunctionalInterface
  public interface Wait {
    boolean run() throws InterruptedException;
  }

  private Interrupts() {}

  /** The result of a wait; false after an interrupt. */
  public static boolean await(Wait wait) {
    try {
      return wait.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Sleeps; false after an interrupt. */
  public static boolean sleep(long ms) {
    return await(() -> {
      Thread.sleep(ms);
      return true;
    });
  }
}
