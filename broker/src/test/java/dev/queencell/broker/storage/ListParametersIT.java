package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.postgresql.PGConnection;

/** How PostgreSQL receives a list that {@link Tx} binds to a parameter. */
class ListParametersIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  @Test
  void aListNeedsNoConversionWhileTheStatementRuns() throws SQLException {
    assertEquals(
        List.of("bigint[]"), rows("list_parameters/type_of_the_parameter", List.of(1L, 2L)));
  }

  @Test
  void textsArriveUnchanged() throws SQLException {
    var texts = List.of("", "NULL", " a, b ", "{c}", "\"", "\\", "\\\",'", "é\n😀");
    assertEquals(texts, rows("list_parameters/elements", texts));
    assertEquals(List.of(), rows("list_parameters/elements", List.of()));
  }

  private static List<String> rows(String statement, List<?> list) throws SQLException {
    try (var connection = DATABASE.connect()) {
      connection.unwrap(PGConnection.class).setPrepareThreshold(1);
      return new Tx(connection, Statements.beside(ListParametersIT.class))
          .list(statement, String.class, list);
    }
  }
}
