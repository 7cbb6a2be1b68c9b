package dev.queencell.platform;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class CountsTest {
  @Test
  void aCounterMayFallToZero() {
    assertEquals(0, Counts.add(2, -2, "pins"));
  }

  @Test
  void aReleaseTooManyFailsATestAndNamesItsCounter() {
    var fault = assertThrows(AssertionError.class, () -> Counts.add(0, -1, "pins"));
    assertEquals("the count of pins has fallen to -1", fault.getMessage());
  }
}
