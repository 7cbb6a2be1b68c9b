package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.SchemaHistory;
import dev.queencell.testsupport.TestDatabase;
import java.util.List;
import org.flywaydb.core.api.exception.FlywayValidateException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SchemaHistoryIT {
  private static final String HISTORY = "queen.flyway_schema_history";

  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  @Test
  void onlyTheHistoryThatFlywayWroteForThisBuildSkipsFlyway() {
    assertFalse(isCurrent());
    database().migrate();
    DATABASE.execute("CREATE TABLE written AS TABLE " + HISTORY);
    for (var change :
        List.of(
            "UPDATE " + HISTORY + " SET checksum = checksum + 1",
            "UPDATE " + HISTORY + " SET success = false",
            "UPDATE " + HISTORY + " SET description = 'another'",
            "DELETE FROM " + HISTORY)) {
      assertTrue(isCurrent());
      DATABASE.execute(change + " WHERE version = '10'");
      assertThrows(FlywayValidateException.class, database()::migrate, change);
      DATABASE.execute("DELETE FROM " + HISTORY + "; INSERT INTO " + HISTORY + " TABLE written");
    }
  }

  private static boolean isCurrent() {
    return SchemaHistory.isCurrent(
        database().primary().dataSource("test", Primary.NO_TIMEOUT), "queen", "db/queen");
  }

  private static Database database() {
    return BrokerDatabase.sessions(DATABASE);
  }
}
