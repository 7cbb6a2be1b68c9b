package dev.queencell.loader.provision;

import dev.queencell.loader.options.Home;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Counts a run's tenants by plan (their set of limits), for the run's result file. The current
 * plans come from the tenant-state service, or from the tenants file if the loader can't reach that
 * service.
 */
public final class TenantPlans {
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  private TenantPlans() {}

  /** How many of the tenants are on each plan; a plan that isn't known is {@code unknown}. */
  public static Map<String, Integer> count(Home home, List<BenchTenant> tenants) {
    var present = fetch(home);
    var counts = new TreeMap<String, Integer>();
    for (var tenant : tenants) {
      var noted = Objects.requireNonNullElse(tenant.plan(), "unknown");
      counts.merge(present.getOrDefault(tenant.cluster(), noted), 1, Integer::sum);
    }
    return counts;
  }

  private static Map<String, String> fetch(Home home) {
    var url = home.get("QUEENCELL_STATE_URL", null);
    var tokenFile = home.get("QUEENCELL_ADMIN_TOKEN_FILE", null);
    if (url == null || tokenFile == null) {
      return Map.of();
    }
    try (var control = new ControlPlane(url, TextFile.secret(Path.of(tokenFile)), DEADLINE)) {
      return control.plansOfClusters();
    } catch (IOException | IllegalStateException | IllegalArgumentException e) {
      return Map.of();
    }
  }
}
