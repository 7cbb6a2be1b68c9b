package dev.queencell.cell.status;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.BlockingClient;
import dev.queencell.platform.Json;
import dev.queencell.platform.TextFile;
import dev.queencell.platform.sql.DatabaseAges;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Calls a service's HTTP health endpoint, and parses the response. Thread-safe. */
final class HttpHealth implements AutoCloseable {
  private static final int DETAIL_CHARACTERS_MAX = 120;
  private static final int RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

  private final Duration responseDeadline;
  private final BlockingClient client;

  /** Creates a client with a timeout for each response. */
  HttpHealth(Duration responseDeadline) {
    this.responseDeadline = responseDeadline;
    this.client = new BlockingClient(responseDeadline);
  }

  /** The health by {@code url}: 200 is well; a broker that is not the leader says so in "role". */
  Health ask(String url) {
    try {
      var response = client.fetch(request(url), RESPONSE_BYTES_MAX);
      var json = Json.readObjectOrEmpty(response.body());
      var health =
          response.statusCode() == 200
              ? responded(json)
              : Health.unwell(
                  "answered %d %s"
                      .formatted(
                          response.statusCode(), shortened(new String(response.body(), UTF_8))));
      var ages = json.at("/primary/ages");
      return new Health(
          health.isHealthy(),
          health.detail(),
          ages.isObject() ? DatabaseAges.of(ages) : null,
          Clocks.of(json, Clocks.SYSTEM_RULES),
          json.path("warming").asBoolean(false),
          json.path("enforce").booleanValueOpt().orElse(null));
    } catch (IOException e) {
      return Health.unwell("no response (%s)".formatted(e.getClass().getSimpleName()));
    }
  }

  /** Like {@link #ask(String)}, for a service that reports its warm-up at another URL. */
  Health ask(String url, String warmUpUrl) {
    var health = ask(url);
    return health.withWarming(health.isHealthy() && ask(warmUpUrl).isWarming());
  }

  /** The response of a route that needs the admin token; an empty object if there is none. */
  JsonNode askControlPlane(String url, Path tokenFile) {
    try {
      var request = request(url).header("x-queen-cp-token", TextFile.secret(tokenFile));
      return Json.readObjectOrEmpty(client.fetch(request, RESPONSE_BYTES_MAX).body());
    } catch (IOException e) {
      return Json.object();
    }
  }

  @Override
  public void close() {
    client.close();
  }

  private HttpRequest.Builder request(String url) {
    return BlockingClient.request(url, responseDeadline, null);
  }

  /** A proxy whose certificate has expired serves no client that checks it. */
  private static Health responded(JsonNode response) {
    try {
      var end = response.path("certificateNotAfter").asString("");
      if (end.isEmpty()) {
        var disk = response.has("disk") ? ", disk " + response.get("disk").asString("") : "";
        return Health.well(response.path("role").asString("") + disk + failingMail(response));
      }
      var library =
          response.has("tlsLibrary") ? ", TLS by " + response.get("tlsLibrary").asString("") : "";
      return Instant.parse(end).isAfter(Instant.now())
          ? Health.well("certificate valid until " + end + library)
          : Health.unwell("its certificate expired at " + end);
    } catch (JacksonException | DateTimeParseException e) {
      return Health.well("");
    }
  }

  /** Failing mail leaves the tenant-state service healthy: it still serves every request. */
  private static String failingMail(JsonNode response) {
    long failures = response.at("/mail/consecutive_failures").asLong(0);
    return failures == 0
        ? ""
        : "MAIL FAILS (%d in a row, see tools/tenant.sh mail)".formatted(failures);
  }

  private static String shortened(String text) {
    var line = text.strip().replaceAll("\\s+", " ");
    return line.length() <= DETAIL_CHARACTERS_MAX
        ? line
        : line.substring(0, DETAIL_CHARACTERS_MAX) + "…";
  }
}
