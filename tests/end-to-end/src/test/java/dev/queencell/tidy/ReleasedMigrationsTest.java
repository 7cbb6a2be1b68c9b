package dev.queencell.tidy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the released migrations keep their names and bytes, and that no new one comes between
 * them. A database that has run them would not get such a change.
 */
class ReleasedMigrationsTest {
  /** In the format of {@code sha256sum}. */
  private static final String CHECKSUMS = "tests/released-migrations.sha256";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "broker/src/main/resources/db/queen/V",
        "state-db/src/main/resources/dev/queencell/state/schema/V"
      })
  void theReleasedMigrationsAreUnchanged(String prefix)
      throws IOException, InterruptedException, NoSuchAlgorithmException {
    var repository = Repository.read();
    var pinned =
        Files.readAllLines(repository.folder().resolve(CHECKSUMS)).stream()
            .filter(line -> line.contains(prefix))
            .toList();
    int last = pinned.stream().mapToInt(ReleasedMigrationsTest::version).max().orElseThrow();
    var present = new ArrayList<String>();
    for (var file : repository.texts()) {
      if (file.path().startsWith(prefix) && version(file.path()) <= last) {
        var digest = MessageDigest.getInstance("SHA-256").digest(file.text().getBytes(UTF_8));
        present.add(HexFormat.of().formatHex(digest) + "  " + file.path());
      }
    }
    assertEquals(List.of(), without(pinned, present), "edited or removed; add a migration instead");
    assertEquals(List.of(), without(present, pinned), "a new migration comes after V" + last);
  }

  private static int version(String path) {
    return Integer.parseInt(path.replaceFirst(".*/V(\\d+)__.*", "$1"));
  }

  private static List<String> without(List<String> lines, List<String> others) {
    return lines.stream().filter(line -> !others.contains(line)).toList();
  }
}
