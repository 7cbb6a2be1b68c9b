package dev.queencell.testsupport;

/**
 * Chooses how many seeds or variants a test covers: fewer in the quicker runs that skip the slow,
 * additional tests marked {@link Breadth}.
 */
public final class TestSize {
  private TestSize() {}

  public static <T> T of(T inGate, T withBreadth) {
    return "0".equals(System.getenv("TEST_BREADTH")) ? inGate : withBreadth;
  }
}
