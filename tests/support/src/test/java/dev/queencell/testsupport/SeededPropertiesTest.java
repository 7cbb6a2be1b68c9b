package dev.queencell.testsupport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterContainer;

class SeededPropertiesTest {
  private static final List<Long> FIRST = new ArrayList<>();
  private static final List<Long> SECOND = new ArrayList<>();

  @Property(tries = 20)
  void onePropertyDrawsValues(@ForAll long value) {
    FIRST.add(value);
  }

  @Property(tries = 20)
  void anotherPropertyDrawsTheSameValues(@ForAll long value) {
    SECOND.add(value);
  }

  @AfterContainer
  static void compareTheValues() {
    assertEquals(FIRST, SECOND);
  }
}
