package dev.queencell.state.http;

import static dev.queencell.state.http.Answers.json;
import static dev.queencell.state.http.FrontRoutes.worded;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.state.control.AuditTrail;
import dev.queencell.state.control.KeyRotation;
import dev.queencell.state.control.Keys;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Members;
import dev.queencell.state.edge.EdgeViews;
import dev.queencell.state.policy.Features;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.usage.UsageReport;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /api/console}, carried here by the proxy: what a cluster's people see and change
 * themselves. Always checked in one order: which cluster, whether there are sessions, who asks,
 * whether the cluster is suspended, whether it is a person. Under the guard of {@link StateApi}.
 */
final class ConsoleRoutes {
  private static final String PREFIX = FrontRoutes.PREFIX + "/api/console";
  private static final int HOURS_DEFAULT = 24;

  /** What a call found out about itself. */
  private record Visit(Sessions.Acting acting, ObjectNode cluster) {
    UUID clusterId() {
      return acting.clusterId();
    }

    UUID userId() {
      return acting.person().claims().userId();
    }
  }

  private final Sessions sessions;
  private final EdgeViews views;
  private final Keys keys;
  private final KeyRotation rotation;
  private final AuditTrail trail;
  private final Members members;
  private final UsageReport usage;

  ConsoleRoutes(Sessions sessions, EdgeViews views, Ledger ledger) {
    this.sessions = sessions;
    this.views = views;
    keys = new Keys(ledger);
    rotation = new KeyRotation(ledger);
    trail = new AuditTrail(ledger);
    members = new Members(ledger);
    usage = new UsageReport(ledger);
  }

  void addTo(RoutesConfig routes) {
    routes.get(PREFIX + "/overview", worded(json(this::overview)));
    routes.get(PREFIX + "/usage", worded(json(this::usage)));
    routes.get(PREFIX + "/keys", worded(json(this::listKeys)));
    routes.post(PREFIX + "/keys", worded(json(this::issueKey)));
    routes.delete(PREFIX + "/keys/{id}", worded(json(this::revokeKey)));
    routes.post(PREFIX + "/keys/{id}/rotate", worded(json(this::rotateKey)));
    routes.get(PREFIX + "/audit", worded(json(this::audit)));
    routes.get(PREFIX + "/members", worded(json(this::listMembers)));
    routes.post(PREFIX + "/members", worded(json(this::grant)));
    routes.delete(PREFIX + "/members", worded(json(this::removeMember)));
    routes.post("/api/edge/sessions/verify", json(this::verify));
    routes.post("/api/edge/sessions/calls", json(this::noteCall));
  }

  private Object overview(Context ctx) {
    var visit = enter(ctx, false);
    var cluster = visit.cluster();
    var limits = ((ObjectNode) cluster.get("limits")).deepCopy();
    var quota = limits.remove("monthly_msgs_quota");
    var month = YearMonth.now(ZoneOffset.UTC);
    boolean overQuota = cluster.at("/blocks/storage").booleanValue();
    boolean monthly = cluster.at("/blocks/monthly").booleanValue();
    var answer = cluster.deepCopy().retain("slug", "status");
    answer.put("role", visit.acting().role());
    answer
        .putObject("plan")
        .put("code", cluster.get("plan_code").stringValue())
        .set("monthly_msgs_quota", quota);
    answer
        .putObject("usage")
        .put("month", month.toString())
        .put("msgs", usage.month(visit.clusterId(), month).msgs());
    answer.put("push_block", overQuota ? "storage" : monthly ? "monthly_quota" : null);
    answer
        .putObject("storage")
        .put("over_quota", overQuota)
        .set("max_retained_bytes", limits.get("max_retained_bytes"));
    answer.set("limits", limits);
    var features = answer.putObject("features");
    for (var feature : Features.NAMES) {
      features.put(feature, cluster.at("/features/" + feature).asBoolean(false));
    }
    return answer;
  }

  private Object usage(Context ctx) {
    var visit = enter(ctx, false);
    var month = ctx.queryParam("month");
    if (month != null) {
      return Answers.tree(usage.month(visit.clusterId(), Fields.checkMonth(month)))
          .put("month", month)
          .set(
              "retained_bytes",
              usage
                  .activity(List.of(visit.cluster().get("slug").stringValue()))
                  .getFirst()
                  .get("retained_bytes"));
    }
    int hours = Answers.number(ctx, "hours", HOURS_DEFAULT, 1, UsageReport.HOURS_MAX);
    return Answers.of("rows", usage.minutes(visit.clusterId(), hours));
  }

  private Object listKeys(Context ctx) {
    return Answers.of("keys", keys.list(enter(ctx, true).clusterId()));
  }

  private Object issueKey(Context ctx) {
    var visit = enter(ctx, true);
    var fields = Fields.of(ctx);
    var name = fields.name("name");
    var scopes =
        Fields.required(fields.choices("scopes", Keys.SCOPES), "scopes", "some of " + Keys.SCOPES);
    var issued = keys.issue(visit.clusterId(), new Keys.Issue(name, null, scopes), visit.userId());
    ctx.status(201).header("Cache-Control", "no-store");
    return Json.object().put("id", issued.id().toString()).put("key", issued.text());
  }

  private Object revokeKey(Context ctx) {
    var visit = enter(ctx, true);
    var id = Fields.checkUuid("key id", ctx.pathParam("id"));
    if (!keys.revokeOf(visit.clusterId(), id, visit.userId())) {
      throw new HttpProblem(404, "no such key", "not_found");
    }
    return Answers.ok();
  }

  private Object rotateKey(Context ctx) {
    var visit = enter(ctx, true);
    var id = Fields.checkUuid("key id", ctx.pathParam("id"));
    long overlapSeconds =
        Fields.of(ctx)
            .numberOr(
                "overlap_seconds",
                KeyRotation.OVERLAP_SECONDS_DEFAULT,
                0,
                KeyRotation.OVERLAP_SECONDS_MAX);
    var rotated =
        rotation
            .rotateOf(visit.clusterId(), id, overlapSeconds, visit.userId())
            .orElseThrow(() -> new HttpProblem(404, "no such key", "not_found"));
    var issued = rotated.issued();
    ctx.status(issued.existed() ? 200 : 201).header("Cache-Control", "no-store");
    return Json.object()
        .put("id", issued.id().toString())
        .put("key", issued.text())
        .put("old_expires_at", rotated.oldExpiresAt());
  }

  private Object audit(Context ctx) {
    return Answers.auditPage(ctx, trail, enter(ctx, true).clusterId());
  }

  private Object listMembers(Context ctx) {
    return Answers.of("members", members.list(enter(ctx, true).clusterId()));
  }

  private Object grant(Context ctx) {
    var visit = enter(ctx, true);
    var fields = Fields.of(ctx);
    var email = fields.requiredEmail("email");
    var role = fields.requiredChoice("role", Members.ROLES);
    members.grant(visit.clusterId(), email, role, visit.userId());
    return Answers.ok();
  }

  private Object removeMember(Context ctx) {
    var visit = enter(ctx, true);
    members.remove(visit.clusterId(), Fields.of(ctx).requiredEmail("email"), visit.userId());
    return Answers.ok();
  }

  /** {@code /api/edge/sessions/verify}: who a session is on a broker's route. */
  private Object verify(Context ctx) {
    var fields = Fields.of(ctx);
    var person = person(fields);
    var acting =
        sessions.act(
            person,
            Optional.ofNullable(fields.uuidOrNull("cluster")),
            Optional.ofNullable(fields.secretText("act_cluster")),
            fields.flagOr("shared", false));
    var answer =
        Json.object()
            .put("jti", person.claims().jti())
            .put("user_id", person.claims().userId().toString())
            .put("role", acting.role())
            .put("operator", person.operator())
            .put("expires_at", person.claims().expiresAt().toString());
    return answer.set("cluster", views.clusterById(acting.clusterId()));
  }

  /** {@code /api/edge/sessions/calls}: a change that a session is about to ask of a broker. */
  private Object noteCall(Context ctx) {
    var fields = Fields.of(ctx);
    trail.noteBrokerCall(
        person(fields).claims().userId(),
        fields.uuidOrNull("cluster"),
        Fields.required(fields.secretText("call"), "call", "a method and a path"),
        fields.secretText("body"));
    return Answers.ok();
  }

  private Sessions.Person person(Fields fields) {
    return Optional.ofNullable(fields.secretText("token"))
        .flatMap(sessions::person)
        .orElseThrow(() -> Sessions.unauthorized("the session is unknown, ended or expired"));
  }

  private Visit enter(Context ctx, boolean adminOnly) {
    var caller = Caller.of(ctx);
    if (caller.hostCluster().isEmpty() && !caller.sharedHost()) {
      throw new HttpProblem(421, "no cluster is served under this name", "cluster_unknown");
    }
    if (sessions.tokens().isEmpty()) {
      throw new HttpProblem(503, "this cell has no sessions", "not_configured");
    }
    if (caller.key().isPresent()) {
      throw refuseKey(caller, caller.key().get());
    }
    var person =
        caller
            .token()
            .flatMap(sessions::person)
            .orElseThrow(() -> Sessions.unauthorized("a session is needed here"));
    var act = caller.sharedHost() ? caller.actCluster() : Optional.<String>empty();
    var acting = sessions.act(person, caller.hostCluster(), act, caller.sharedHost());
    var cluster = views.clusterById(acting.clusterId());
    if (cluster.get("status").stringValue().equals("suspended")) {
      throw suspended();
    }
    if (adminOnly && !acting.role().equals("admin")) {
      throw new HttpProblem(403, "this needs the role admin", "forbidden");
    }
    return new Visit(acting, cluster);
  }

  /** A key learns whether it is good before it learns that keys are no use here. */
  private HttpProblem refuseKey(Caller caller, String key) {
    JsonNode view;
    try {
      view = views.key(Keys.hash(key));
    } catch (HttpProblem e) {
      return e.status() == 404 ? Sessions.unauthorized("unknown API key") : e;
    }
    boolean elsewhere =
        caller
            .hostCluster()
            .filter(id -> !id.toString().equals(view.get("cluster_id").stringValue()))
            .isPresent();
    if (elsewhere && !caller.sharedHost()) {
      return new HttpProblem(403, "key/cluster mismatch", "forbidden");
    }
    if (view.at("/cluster/status").stringValue().equals("suspended")) {
      return suspended();
    }
    return new HttpProblem(
        403, "api keys cannot access the console (human session required)", "forbidden");
  }

  private static HttpProblem suspended() {
    return new HttpProblem(403, "the cluster is suspended", "cluster_suspended");
  }
}
