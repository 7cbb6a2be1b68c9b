package dev.queencell.loader.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.OptionSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerTokenTest {
  private static final OptionSet SET = OptionSet.ofMode("test", "Tests.").with(BrokerToken.FILE);

  @TempDir Path folder;

  private String tokenAt(String url, String... arguments) throws IOException {
    var file = Files.writeString(folder.resolve("broker-token"), "of-home\n");
    var settings =
        Map.of(
            "QUEENCELL_BROKER_URL",
            "http://127.0.0.1:7003",
            "QUEENCELL_BROKER_TOKEN_FILE",
            file.toString());
    return BrokerToken.callerAt(url, SET.parse(arguments), new Home(folder, settings)).apiKey();
  }

  @Test
  void theHomesTokenGoesOnlyToTheHomesBroker() throws IOException {
    assertEquals("of-home", tokenAt("http://127.0.0.1:7003/"));
    assertEquals("of-home", tokenAt("http://localhost:7003"));
    assertEquals("", tokenAt("http://127.0.0.1:7004"));
    assertEquals("", tokenAt("http://127.0.0.2:7003"));
  }

  @Test
  void aGivenFileServesAnyBrokerAndMustBeReadable() throws IOException {
    var file = Files.writeString(folder.resolve("other"), "of-other\r\n").toString();
    assertEquals("of-other", tokenAt("http://127.0.0.2:7003", "-broker-token-file", file));
    assertThrows(
        SetupException.class,
        () -> tokenAt("http://127.0.0.1:7003", "-broker-token-file", file + "x"));
  }
}
