package dev.queencell.proxy.directory;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that a cell goes on serving the client libraries of the versions that it has run. */
class KeptLibrariesIT extends EdgeFixture {
  private static final String CLIENT = "maven/dev/queencell/client/";
  private static final String OLD_JAR = CLIENT + "0.0.1/client-0.0.1.jar";

  private EdgeClient.Response download(String name) {
    return client.get("/console/libraries/" + name).host("localhost").send();
  }

  private static void keep(String name, String content) {
    DATABASE.execute(
        """
        INSERT INTO queen_proxy.library_files VALUES ('%s', '%s', 'epoch')
        ON CONFLICT (name) DO UPDATE SET content = excluded.content
        """
            .formatted(name, content));
  }

  private static List<String> keptInHex(String name) {
    return DATABASE.rows(
        "SELECT encode(content, 'hex') FROM queen_proxy.library_files WHERE name = '%s'"
            .formatted(name));
  }

  @Test
  void aProxyKeepsWhatItServesInPlaceOfAnotherBuildOfItsVersion() {
    restart(Map.of());
    var wheel = download("index.json").json().path("python").asString();
    var served = download(wheel).body();
    var expected = List.of(HexFormat.of().formatHex(served));
    Await.until("the wheel is kept", () -> keptInHex(wheel).equals(expected));
    keep(wheel, "another build");
    restart(Map.of());
    assertArrayEquals(served, download(wheel).body());
    Await.until("the wheel is replaced", () -> keptInHex(wheel).equals(expected));
  }

  @Test
  void anEarlierVersionIsServedAndListed() {
    var names =
        List.of(
            OLD_JAR,
            CLIENT + "0.0.1/client-0.0.1-sources.jar",
            CLIENT + "0.0.1/client-0.0.1.pom",
            "queencell-0.0.1.tgz",
            "queencell-0.0.1-py3-none-any.whl");
    names.forEach(name -> keep(name, name.equals(OLD_JAR) ? "abc" : name));
    restart(Map.of());
    for (var name : names.subList(1, names.size())) {
      assertEquals(name, download(name).text());
    }
    assertEquals("a9993e364706816aba3e25717850c26c9cd0d89d", download(OLD_JAR + ".sha1").text());
    var metadata = download(CLIENT + "maven-metadata.xml").text();
    assertTrue(
        metadata.matches("(?s).*<release>(.+)</release>.*>0.0.1<.*<version>\\1<.*"), metadata);
    assertRefused(404, "no_such_route", download(CLIENT + "0.0.2/client-0.0.2.jar"));
  }

  @Test
  void withoutTheTenantStateOnlyEarlierVersionsAreUnavailable() {
    try (var leaving = TenantState.start(DATABASE)) {
      restart(Map.of("QUEENCELL_STATE_URL", leaving.url().toString()));
    }
    assertRefused(503, "unavailable", download(OLD_JAR));
    assertEquals(404, download("maven/org/example/app/1.0/app-1.0.pom").status());
    assertEquals(200, download(CLIENT + "maven-metadata.xml").status());
    assertEquals(
        200, download(download("index.json").json().path("typescript").asString()).status());
  }
}
