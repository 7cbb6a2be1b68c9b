package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The commands of {@code tools/tenant.sh} that list, create, change and delete plans (named sets of
 * tenant limits and features).
 */
final class PlanCommands extends CommandGroup {
  /** A plan's terms, with the value in force for each limit. */
  private static ObjectNode inForce(JsonNode plan) {
    var terms = (ObjectNode) plan.deepCopy();
    return terms.setAll((ObjectNode) terms.remove("limits"));
  }

  /** Lists the main limits of all plans, or every limit of one. */
  @Command
  void plans(@Parameters(paramLabel = "CODE", arity = "0..1") String code) {
    if (code != null) {
      var plan =
          plane
              .findIn("plans", "code", code)
              .orElseThrow(() -> new CommandException("there is no plan '%s'".formatted(code)));
      var terms = Json.mapper().createArrayNode();
      inForce(plan)
          .properties()
          .forEach(
              term -> terms.addObject().put("term", term.getKey()).set("value", term.getValue()));
      print(plan, table(terms, "term", "value"));
      return;
    }
    printTable(
        plane.get("/plans"),
        "plans",
        "code",
        "max_req_per_sec",
        "max_msgs_per_sec",
        "max_queues",
        "max_partitions_per_queue",
        "max_payload_bytes",
        "max_retained_bytes",
        "monthly_msgs_quota",
        "features",
        "single_msgs_per_sec");
  }

  /** Creates a plan, or changes the given limits of an existing plan and keeps the others. */
  @Command(name = "define-plan")
  void definePlan(
      @Parameters(paramLabel = "CODE", index = "0") String code,
      @Parameters(paramLabel = "LIMIT=VALUE", index = "1..*", arity = "0..*") List<String> changes,
      @Option(names = "--like") String like,
      @Option(names = "--class") String cellClass) {
    if (changes == null && like == null && cellClass == null) {
      throw wrongUse(
          "specify a change: LIMIT=NUMBER, LIMIT=unlimited, FEATURE=on|off, --like or --class");
    }
    if (changes != null && changes.stream().anyMatch(change -> change.endsWith("=plan"))) {
      throw wrongUse("a plan's limit takes a number or 'unlimited', and a feature 'on' or 'off'");
    }
    var body = Json.object().put("like", like).put("cell_class", cellClass);
    putTerms(body, changes);
    var response = plane.put("/plans/" + part(code), body);
    var now = inForce(response);
    var changed = Json.mapper().createArrayNode();
    for (var change : response.get("changes").properties()) {
      var row = changed.addObject().put("term", change.getKey());
      row.set("before", change.getValue().get(0)).set("now", now.get(change.getKey()));
    }
    var done =
        response.get("created").asBoolean() ? "made" : changed.isEmpty() ? "unchanged" : "changed";
    var table = changed.isEmpty() ? "" : "\n" + table(changed, "term", "before", "now");
    print(response, "plan %s %s%s".formatted(code, done, table));
  }

  /** Deletes a plan that nothing uses. */
  @Command(name = "delete-plan")
  void deletePlan(@Parameters(paramLabel = "CODE") String code) {
    var response = plane.delete("/plans/" + part(code), null);
    var text = response.get("existed").asBoolean() ? "plan %s deleted" : "there is no plan '%s'";
    print(response, text.formatted(code));
  }
}
