package dev.queencell.testsupport;

/** How many seeds or variants a test covers: fewer in the runs that leave out {@link Breadth}. */
public final class TestSize {
  private TestSize() {}

  public static <T> T of(T inGate, T withBreadth) {
    return "0".equals(System.getenv("TEST_BREADTH")) ? inGate : withBreadth;
  }
}
