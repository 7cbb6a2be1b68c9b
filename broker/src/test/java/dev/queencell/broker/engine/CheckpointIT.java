package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.platform.sql.Statements;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that a starting broker finds the message segments written after the last checkpoint,
 * whichever checkpoint marks a killed broker has left.
 */
@Timeout(120)
class CheckpointIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String NO_MARK = "DELETE FROM queen.checkpoints";
  private static final String AN_OLDER_MARK_OF_A_SECOND_WRITER =
      "INSERT INTO queen.checkpoints SELECT 1, min(created_at_micros) FROM queen.segments";

  static List<String> marks() {
    return List.of(
        NO_MARK,
        AN_OLDER_MARK_OF_A_SECOND_WRITER,
        // Format 1 with a writer that left no mark, as the upgrade leaves it.
        "SET search_path = queen; " + new Statements("/db/queen/").named("V12__one_checkpoint"));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("marks")
  void nothingIsLostAndOneMarkCoversAllAfterwards(String marks) throws Exception {
    DATABASE.reset();
    try (var cell = new EngineFixture(DATABASE, 1 << 20)) {
      cell.push("only", "p", "a");
      cell.push("only", "p", "b");
      cell.engine.close();
      DATABASE.execute(
          "UPDATE queen.partitions SET next_offset = 0, segment_count = 0, retained_bytes = 0");
      DATABASE.execute(marks);

      cell.start();
      cell.push("only", "p", "c");
      cell.restart();

      assertEquals(List.of(true), marksCoverAllSegments());
      assertEquals(List.of("a", "b", "c"), texts(cell.pop("only", 9)));
    }
  }

  private static List<Boolean> marksCoverAllSegments() throws SQLException {
    try (var connection = DATABASE.connect();
        var statement = connection.createStatement();
        var row =
            statement.executeQuery(
                "SELECT array_agg(created_at_micros > (SELECT max(created_at_micros)"
                    + " FROM queen.segments)) FROM queen.checkpoints")) {
      row.next();
      return List.of((Boolean[]) row.getArray(1).getArray());
    }
  }
}
