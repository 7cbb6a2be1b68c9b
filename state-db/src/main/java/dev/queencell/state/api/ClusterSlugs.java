package dev.queencell.state.api;

import dev.queencell.platform.HttpProblem;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import io.javalin.http.Context;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Keeps new clusters off the service's own host names. The proxy gives a host name to the cluster
 * whose slug is its first label, and there refuses the keys of all other clusters.
 *
 * @param publicUrl empty if none is set
 */
public record ClusterSlugs(TransactionRunner transactions, String publicUrl) {
  /**
   * Reads the slug of a cluster that a request may create.
   *
   * @throws HttpProblem 400 if a new cluster would take a loopback name, the public URL's host
   *     name, or the one at which the operator is signed in
   */
  public String read(Context ctx, Field field) {
    var slug = field.slug();
    var taken =
        Stream.of("localhost", "127.0.0.1", publicUrl, ctx.header("x-queen-edge-host"))
            .filter(Objects::nonNull)
            .map(url -> url.toLowerCase(Locale.ROOT).replaceAll("^.*://|[:/].*", ""))
            .filter(host -> host.equals(slug) || host.startsWith(slug + "."))
            .findFirst();
    if (taken.isPresent()
        && transactions.list("clusters/by_slug", Clusters.Cluster.class, slug).isEmpty()) {
      throw Refusal.invalid(
              "a cluster called '%s' would take over the host name %s; choose another slug"
                  .formatted(slug, taken.get()))
          .about(field.name());
    }
    return slug;
  }
}
