package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.testsupport.TestDatabase;
import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class StoredPayloadsIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int LARGE_BYTES = 4 << 20;

  /** One small value, and eight large ones. */
  private static final String VALUES =
      """
      SELECT n, NULL::smallint AS codec, repeat('x', CASE n WHEN 0 THEN 1 ELSE %d END)::bytea AS bytes
      FROM generate_series(0, 8) n;\
      """
          .formatted(LARGE_BYTES);

  @Test
  void largePayloadsComeIntoTheHeapOneByOne() throws SQLException {
    var threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    assertEquals(Optional.of(0), firstOf(1));

    long before = threads.getCurrentThreadAllocatedBytes();
    assertEquals(Optional.of(1), firstOf(LARGE_BYTES));
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertTrue(allocated < 2L * LARGE_BYTES, allocated + " bytes");
  }

  private static Optional<Integer> firstOf(int bytes) throws SQLException {
    try (var session = DATABASE.connect()) {
      return StoredPayloads.first(
          session, VALUES, payload -> payload.length() == bytes, row -> row.getInt("n"));
    }
  }
}
