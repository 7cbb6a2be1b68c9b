package dev.queencell.platform.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class StatementsTest {
  private final Statements statements = new Statements("/dev/queencell/platform/sql/");

  @Test
  void aStatementIsAPartOfAFileOrTheWholeOfIt() {
    assertEquals("-- It has a comment.\nSELECT 'a';", statements.named("letters/first"));
    assertEquals("SELECT 'aa';", statements.named("letters/first_again"));
    assertEquals("SELECT 'z';", statements.named("letters/last"));
    assertEquals("SELECT 'z';", statements.named("letters").lines().toList().getLast());
  }

  @Test
  void whatIsNotThereIsNamed() {
    for (var name : new String[] {"letters/first_", "letters/la", "numbers/first", "numbers"}) {
      var problem = assertThrows(IllegalStateException.class, () -> statements.named(name));
      assertTrue(problem.getMessage().contains(name.split("/", -1)[0]), problem::getMessage);
    }
  }
}
