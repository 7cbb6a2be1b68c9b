package dev.queencell.api.route;

import java.util.function.Predicate;

/** How many messages a pop takes that sends no {@code batch}. The proxy reserves as many. */
public final class PopBatch {
  private static final int IN_BULK = 200;

  private PopBatch() {}

  /**
   * One message, since the acknowledgement of a later one in its span would complete it too. A
   * consumer that sets one of the flags for bulk reading gets more.
   *
   * @param isSet whether the pop has set a flag of its query
   */
  public static int byDefault(Predicate<String> isSet) {
    boolean readsInBulk =
        isSet.test("autopilot") || isSet.test("autoAck") || isSet.test("conflation");
    return readsInBulk ? IN_BULK : 1;
  }
}
