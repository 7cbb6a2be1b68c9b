package dev.queencell.platform;

/** Waits that an interrupt simply ends. The thread stays marked as interrupted. */
public final class Interrupts {
  /** A wait that tells whether the awaited thing came. */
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
    return await(
        () -> {
          Thread.sleep(ms);
          return true;
        });
  }
}
