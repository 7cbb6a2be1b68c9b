package dev.queencell.testsupport;

import dev.queencell.cell.postgres.PostgresBinaries;
import dev.queencell.cell.postgres.PostgresCluster;
import dev.queencell.cell.process.ServiceUser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/**
 * A data directory as {@code initdb} leaves it. Servers start from a copy, which takes a tenth of
 * the CPU time of {@code initdb}; copies have the same password and system identifier.
 *
 * @param guard removes the directory when this JVM ends
 */
record BlankData(Path data, String password, OrphanGuard guard) {
  static BlankData create() {
    try {
      var user = ServiceUser.resolve();
      var folder = Files.createTempDirectory("queencell-pg-");
      user.own(folder);
      var guard = OrphanGuard.start(user, "rm -rf -- \"$1\"\n", List.of(folder.toString()));
      var password = (UUID.randomUUID().toString() + UUID.randomUUID()).replace("-", "");
      var cluster = new PostgresCluster(PostgresBinaries.install(), user, folder.resolve("data"));
      // Tests log in thousands of times, and a random password needs no slow hash.
      cluster.initialise(
          PostgresServer.USER, password, List.of(), "--no-sync", "--set=scram_iterations=1");
      return new BlankData(cluster.data(), password, guard);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
