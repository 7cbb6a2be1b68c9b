package dev.queencell.testsupport;

/**
 * The seed of every randomised test. It is fixed unless a run sets another, so that each commit is
 * tested on the same inputs as the one before it.
 */
public final class TestSeed {
  private static final long FIXED = 1;

  private TestSeed() {}

  /** {@code -Dqueencell.seed}, else {@code QUEENCELL_TEST_SEED}, else the fixed seed. */
  public static long get() {
    var named = System.getProperty("queencell.seed", System.getenv("QUEENCELL_TEST_SEED"));
    return named == null || named.isEmpty() ? FIXED : Long.parseLong(named);
  }
}
