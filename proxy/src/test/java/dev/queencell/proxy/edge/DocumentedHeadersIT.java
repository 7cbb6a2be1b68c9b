package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that tenants get the response headers that their manual and API reference name. */
class DocumentedHeadersIT extends EdgeFixture {
  /** The cell's own names, and the shape of a standard header's name in code font. */
  private static final Pattern HEADER =
      Pattern.compile(
          "(?<!/)(?i:x-queen-[a-z-]+)|RateLimit(-[A-Z][a-z]+)?\\b|(?<=`)[A-Z][A-Za-z]+(-[A-Z][a-z]+)+(?=[`:])");

  private static final Set<String> OF_REQUESTS = Set.of("content-encoding", "x-queen-account");

  @RegisterExtension static final SharedService<JavaProcess> BROKER = EdgeBench.SHARED_BROKER;

  @Test
  void eachHeaderThatTenantsReadAboutArrivesThroughTheProxy() throws IOException {
    state.useBroker(BROKER.get().awaitReady().getPort());
    restart(Map.of("QUEEN_PROXY_ENFORCE", "true"));
    tenant = state.tenant("free");
    state.overrides(tenant, "{\"max_open_messages\":1}");

    var missing = namedIn(manual() + get(tenant, "/openapi.json").text());
    assertTrue(missing.containsAll(Set.of("retry-after", "x-queen-limited")), missing::toString);
    missing.removeAll(OF_REQUESTS);
    for (var response : responsesWithHeaders()) {
      missing.removeAll(response.headers().keySet());
    }
    assertEquals(Set.of(), missing, "provoke each of these here, or take it out of the manual");
  }

  private List<EdgeClient.Response> responsesWithHeaders() {
    var configure = "{\"queue\":\"orders\",\"options\":{\"delivery\":\"shared\"}}";
    assertEquals(200, call("POST", "/api/v1/configure").body(configure).send().status());
    assertEquals(201, push(tenant, ONE).status());
    assertEquals(201, push(tenant, ONE).status());
    assertEquals(200, get(tenant, "/api/v1/pop/queue/orders").status());
    var atTheLimitOfOpenMessages = get(tenant, "/api/v1/pop/queue/orders");
    var withAnUnknownParameter = get(tenant, "/api/v1/pop/queue/orders?bach=2");
    var searched = get(tenant, "/api/v1/jobs/orders/none");
    state.overrides(tenant, "{\"max_req_per_sec\":1,\"req_burst\":1}");
    var throttled =
        Await.value("a 429", () -> push(tenant, ONE), response -> response.status() == 429);
    restart(Map.of("QUEEN_PROXY_ENFORCE", "false"));
    var inShadowMode = push(tenant, ONE);
    return List.of(
        atTheLimitOfOpenMessages, withAnUnknownParameter, searched, throttled, inShadowMode);
  }

  private static String manual() throws IOException {
    var text = new StringBuilder();
    try (var pages = Files.newDirectoryStream(Path.of("../docs/developers"), "*.md")) {
      for (var page : pages) {
        text.append(Files.readString(page));
      }
    }
    return text.toString();
  }

  private static Set<String> namedIn(String text) {
    var names = new TreeSet<String>();
    HEADER
        .matcher(text)
        .results()
        .forEach(name -> names.add(name.group().toLowerCase(Locale.ROOT)));
    return names;
  }
}
