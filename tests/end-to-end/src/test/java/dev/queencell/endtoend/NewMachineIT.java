package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.cell.postgres.PostgresBinaries;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that this module can install PostgreSQL into an empty cache. In all other tests a filled
 * cache would hide that the class path lacks PostgreSQL.
 */
class NewMachineIT {
  @Test
  void theseTestsInstallPostgresIntoAnEmptyCache(@TempDir Path cache) {
    assertEquals(PostgresBinaries.packagedMajor(), PostgresBinaries.install(cache).major());
  }
}
