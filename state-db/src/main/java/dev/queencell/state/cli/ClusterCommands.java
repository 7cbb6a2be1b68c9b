package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;
import static dev.queencell.state.cli.ControlPlane.path;

import dev.queencell.api.grant.Grants;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The commands of {@code tools/tenant.sh} for one tenant, its clusters and their API keys. */
@Command(subcommands = RestoreCommand.class)
final class ClusterCommands extends CommandGroup {
  @Command
  void create(
      @Parameters(paramLabel = "SLUG") String slug,
      @Option(names = "--name") String name,
      @Option(names = "--cluster") String cluster,
      @Option(names = "--plan") String plan,
      @Option(names = "--cell") String cell,
      @Option(names = "--email") String email,
      @Option(names = "--password-file") String passwordFile) {
    var body =
        Json.object()
            .put("tenant_slug", slug)
            .put("tenant_name", name)
            .put("cluster_slug", cluster)
            .put("plan", plan)
            .put("cell", cell)
            .put("admin_email", email)
            .put("password", Secrets.readOrNull(passwordFile));
    var response = plane.post("/bootstrap", body);
    warn(response);
    boolean made = response.at("/created/cluster").asBoolean();
    print(
        response,
        "%s  plan %s\ncluster  %s\nkey id   %s\nkey      %s"
                .formatted(
                    made ? "made" : "there already",
                    text(response, "plan_code"),
                    text(response, "cluster_id"),
                    text(response, "key_id"),
                    keyText(response))
            + "\nurl      "
            + sqs.url(plane)
            + sqs.firstPush(plane, response)
            + sqs.text(plane, response));
  }

  @Command
  void show(@Parameters(paramLabel = "SLUG") String slug) {
    var response = plane.get("/tenants/" + part(slug));
    var rows = response.get("clusters").deepCopy();
    rows.forEach(row -> ((ObjectNode) row).set("in_force", inForce(row)));
    var clusters =
        table(
            rows,
            "slug",
            "status",
            "push_block",
            "plan_code",
            "cell",
            "overrides",
            "in_force",
            "id");
    var dormant = response.hasNonNull("dormant") ? "\ndormant " + response.get("dormant") : "";
    var closing = response.hasNonNull("closing") ? "\nclosing " + response.get("closing") : "";
    print(
        response,
        "%s  %s  (%s)%s\n\n%s"
            .formatted(
                slug,
                text(response, "status"),
                text(response, "name"),
                dormant + closing,
                clusters));
  }

  @Command
  void plan(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Parameters(paramLabel = "CODE") String code) {
    var response =
        plane.put(path(plane.cluster(cluster), "/plan"), Json.object().put("plan", code));
    print(response, "plan %s".formatted(text(response, "plan_code")));
  }

  /** Changes the named limits and leaves the others. */
  @Command
  void override(
      @Parameters(paramLabel = "CLUSTER") String slug,
      @Parameters(paramLabel = "LIMIT=VALUE", index = "1..*", arity = "0..*") List<String> changes,
      @Option(names = "--clear") boolean clear) {
    if (changes == null && !clear) {
      throw wrongUse("specify a change: LIMIT=NUMBER, LIMIT=unlimited, LIMIT=plan, or --clear");
    }
    var cluster = plane.cluster(slug);
    var overrides = clear ? Json.object() : (ObjectNode) cluster.get("overrides");
    putTerms(overrides, changes);
    var response = plane.put(path(cluster, "/overrides"), overrides);
    print(
        response,
        "overrides %s\nin force  %s".formatted(response.get("overrides"), inForce(response)));
  }

  /** The values in force of the limits that a cluster overrides. */
  private static ObjectNode inForce(JsonNode cluster) {
    var limits = (ObjectNode) cluster.get("limits").deepCopy();
    return limits.retain(cluster.get("overrides").propertyNames());
  }

  @Command
  void grace(
      @Parameters(paramLabel = "SLUG") String slug, @Option(names = "--reason") String reason) {
    setTenantStatus(slug, "grace", reason);
  }

  @Command
  void suspend(
      @Parameters(paramLabel = "SLUG") String slug, @Option(names = "--reason") String reason) {
    setTenantStatus(slug, "suspended", reason);
  }

  @Command
  void resume(@Parameters(paramLabel = "SLUG") String slug) {
    setTenantStatus(slug, "active", null);
  }

  @Command
  void reopen(@Parameters(paramLabel = "SLUG") String slug) {
    var response = plane.post("/tenants/" + part(slug) + "/reopen", Json.object());
    var done = response.get("reopened").asBoolean() ? "is reopened" : "was not closed";
    print(response, "%s %s; its status is %s".formatted(slug, done, text(response, "status")));
  }

  @Command(name = "postpone-deletions")
  void postponeDeletions() {
    var response = plane.post("/deletions/postpone", Json.object());
    print(
        response,
        "every tenant's idle time is reset; closed tenants with a new date of deletion: "
            + text(response, "closed_tenants"));
  }

  private void setTenantStatus(String slug, String status, String reason) {
    var response =
        plane.put(
            "/tenants/" + part(slug) + "/status",
            Json.object().put("status", status).put("reason", reason));
    print(response, "%s is %s, with %s".formatted(slug, status, clusters(response)));
  }

  /** The number of clusters in a response, with its noun. */
  private static String clusters(JsonNode response) {
    int number = response.get("clusters").size();
    return number == 1 ? "1 cluster" : number + " clusters";
  }

  @Command
  void block(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Option(names = "--reason") String reason) {
    setClusterStatus(cluster, "push_blocked", reason);
  }

  @Command
  void unblock(@Parameters(paramLabel = "CLUSTER") String cluster) {
    setClusterStatus(cluster, "active", null);
  }

  private void setClusterStatus(String slug, String status, String reason) {
    var response =
        plane.put(
            path(plane.cluster(slug), "/status"),
            Json.object().put("status", status).put("reason", reason));
    print(response, "%s is %s".formatted(text(response, "slug"), status));
  }

  @Command
  void key(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Option(names = "--name", defaultValue = "default") String name,
      @Option(names = "--scopes", split = ",") List<String> scopes,
      @Option(names = "--grants") String grants) {
    var usual = grants == null ? List.of("produce", "consume", "admin", "read") : null;
    var body =
        Json.object()
            .put("cluster_id", text(plane.cluster(cluster), "id"))
            .put("name", name)
            .putPOJO("scopes", scopes == null ? usual : scopes)
            .set("grants", grants == null ? null : grantList(grants));
    var response = plane.post("/keys", body);
    print(
        response,
        "key id  %s\nkey     %s".formatted(text(response, "id"), keyText(response))
            + sqs.text(plane, response));
  }

  private static JsonNode grantList(String json) {
    try {
      return Grants.read(Json.mapper().readTree(json)).json();
    } catch (JacksonException e) {
      throw new CommandException(
          "--grants takes JSON, such as [{\"queue\":\"orders\",\"ops\":[\"produce\"]}]");
    } catch (IllegalArgumentException e) {
      throw new CommandException(e.getMessage());
    }
  }

  @Command
  void keys(@Parameters(paramLabel = "CLUSTER") String cluster) {
    var response = plane.get(path(plane.cluster(cluster), "/keys"));
    printTable(
        response,
        "keys",
        "id",
        "name",
        "scopes",
        "created_at",
        "last_used_at",
        "expires_at",
        "revoked_at",
        "grants");
  }

  @Command
  void rotate(
      @Parameters(paramLabel = "KEY-ID") String id, @Option(names = "--overlap") Long seconds) {
    var body = Json.object().put("overlap_seconds", seconds);
    var response = plane.post("/keys/" + part(id) + "/rotate", body);
    print(
        response,
        "key id  %s\nkey     %s\nthe old one works until %s"
                .formatted(
                    text(response, "id"), keyText(response), text(response, "old_expires_at"))
            + sqs.text(plane, response));
  }

  @Command
  void revoke(@Parameters(paramLabel = "KEY-ID") String id) {
    var response = plane.delete("/keys/" + part(id), null);
    boolean already = response.get("already_revoked").asBoolean();
    print(response, already ? "was revoked already" : "revoked");
  }

  @Command
  void user(
      @Parameters(paramLabel = "SLUG") String slug,
      @Parameters(paramLabel = "EMAIL") String email,
      @Option(names = "--password-file") String passwordFile) {
    var body =
        Json.object()
            .put("tenant_slug", slug)
            .put("email", email)
            .put("password", Secrets.readOrNull(passwordFile));
    var response = plane.post("/users", body);
    warn(response);
    // The call above has refused another tenant's account, and has not changed an existing
    // account's password.
    boolean replaced =
        passwordFile != null && plane.put("/users/password", body).get("changed").asBoolean();
    var note = replaced ? " has a new password; its sessions have ended" : "";
    print(response, "user " + text(response, "user_id") + note);
  }

  private void warn(JsonNode response) {
    if (response.has("warning")) {
      progress.println("warning: " + text(response, "warning"));
    }
  }

  /** Grants a role; {@code none} removes it. */
  @Command
  void member(
      @Parameters(paramLabel = "CLUSTER") String slug,
      @Parameters(paramLabel = "EMAIL") String email,
      @Parameters(paramLabel = "ROLE") String role) {
    var cluster = plane.cluster(slug);
    var path = path(cluster, "/members");
    var body = Json.object().put("email", email);
    boolean none = role.equals("none");
    try {
      var response = none ? plane.delete(path, body) : plane.put(path, body.put("role", role));
      print(response, "%s: %s".formatted(email, role) + PeopleCommands.describeRemoval(response));
    } catch (CommandException e) {
      if (e.code().equals("not_found") && !none) {
        throw new CommandException(
            ("%s has no account in tenant '%s'; create it first: tools/tenant.sh user %2$s %1$s"
                    + "%n  or invite it: tools/tenant.sh link %3$s %1$s --invite %4$s")
                .formatted(email, text(cluster, "tenant_slug"), slug, role),
            e.code());
      }
      throw e;
    }
  }

  @Command
  void members(@Parameters(paramLabel = "CLUSTER") String cluster) {
    var response = plane.get(path(plane.cluster(cluster), "/members"));
    printTable(response, "members", "email", "role", "user_id", "verified_by", "link_seen_by");
  }

  /** Prints a tenant's usage in one month: the numbers for its invoice. */
  @Command
  void usage(
      @Parameters(paramLabel = "SLUG") String slug, @Option(names = "--month") String month) {
    var query = month == null ? "" : "?month=" + part(month);
    var response = plane.get("/tenants/" + part(slug) + "/usage" + query);
    var text = new StringBuilder("%s  %s".formatted(slug, text(response, "month")));
    for (var cluster : response.get("clusters")) {
      var counts =
          table(cluster.get("classes"), "op_class", "reqs", "msgs", "bytes_in", "bytes_out");
      text.append(
          "\n\ncluster %s  plan %s  messages %s\n%s"
              .formatted(
                  text(cluster, "slug"), text(cluster, "plan_code"), cluster.get("msgs"), counts));
      text.append(
          Stream.of("stored_byte_hours", "stored_bytes_peak", "bytes_read", "refusals")
              .map(name -> name + " " + cluster.get(name))
              .collect(Collectors.joining("  ", "\n", "")));
    }
    print(response, text.toString());
  }

  @Command
  void audit(@Parameters(paramLabel = "SLUG") String slug, @Option(names = "--rows") Long rows) {
    var query = rows == null ? "" : "?rows=" + rows;
    var response = plane.get("/tenants/" + part(slug) + "/audit" + query);
    printTable(response, "operations", "at", "actor", "action", "target", "meta", "actor_email");
  }

  @Command
  void enforce(@Parameters(paramLabel = "on | off | default") String wanted) {
    var enforce =
        switch (wanted) {
          case "on" -> true;
          case "off" -> false;
          case "default" -> null;
          default -> throw wrongUse("enforce takes on, off or default");
        };
    print(plane.put("/settings", Json.object().put("enforce", enforce)), "enforce is " + wanted);
  }

  @Command
  void purge(@Parameters(paramLabel = "SLUG") String slug, @Option(names = "--yes") boolean sure)
      throws InterruptedException {
    requireSure(slug, sure);
    var response = new Removal(plane, slug).purge();
    printTable(response, "clusters", "slug", "done", "queues_deleted", "partitions_deleted");
  }

  @Command
  void delete(
      @Parameters(paramLabel = "SLUG") String slug,
      @Option(names = "--yes") boolean sure,
      @Option(names = "--force") boolean force)
      throws InterruptedException {
    requireSure(slug, sure);
    var response = new Removal(plane, slug).delete(force);
    print(
        response,
        response.get("existed").asBoolean()
            ? "%s is deleted, with %s".formatted(slug, clusters(response))
            : "there is no tenant '%s': already deleted, or never created".formatted(slug));
  }

  @Command(name = "delete-cluster")
  void deleteCluster(
      @Parameters(paramLabel = "CLUSTER") String slug, @Option(names = "--yes") boolean sure)
      throws InterruptedException {
    requireSure(slug, sure);
    var cluster = plane.findCluster(slug);
    if (cluster.isPresent()) {
      var _ = Removal.deleteCluster(plane, text(cluster.get(), "id"));
    }
    print(
        Json.object().put("existed", cluster.isPresent()),
        cluster
            .map(one ->
                "%s is deleted; the tenant %s stays".formatted(slug, text(one, "tenant_slug")))
            .orElse("there is no cluster '%s': already deleted, or never created".formatted(slug)));
  }

  private void requireSure(String slug, boolean sure) {
    if (!sure) {
      throw wrongUse("this removes every message of '%s'; confirm with --yes".formatted(slug));
    }
  }

  private static String keyText(JsonNode response) {
    return response.path("api_key").asString("(shown once, when it was created)");
  }

  private static String text(JsonNode node, String name) {
    return node.path(name).asString("-");
  }
}
