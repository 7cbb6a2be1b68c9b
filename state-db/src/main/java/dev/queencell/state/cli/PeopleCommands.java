package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The commands of {@code tools/tenant.sh} for the sign-up, and for accounts. */
final class PeopleCommands extends CommandGroup {
  /** Describes what the removal of an admin has revoked, and which keys still work. */
  static String describeRemoval(JsonNode response) {
    var text = new StringBuilder();
    for (var email : response.path("revoked_passwords")) {
      text.append(
          "\n%s needs a reset link: the former admin may know its password"
              .formatted(email.asString()));
    }
    if (!response.path("keys").isEmpty()) {
      text.append("\nthe former admin may have these API keys; rotate or revoke them:\n")
          .append(table(response.get("keys"), "id", "name", "scopes", "created_by"));
    }
    return text.toString();
  }

  /** The body of a call that names an account. */
  private static ObjectNode account(String email, String tenant) {
    var body = Json.object().put("email", email);
    return tenant == null ? body : body.put("tenant_slug", tenant);
  }

  /**
   * Changes the given sign-up settings, then shows all of them and the pending sign-up requests.
   */
  @Command(name = "sign-up")
  void signUp(
      @Parameters(paramLabel = "off | code | open", arity = "0..1") String mode,
      @Option(names = "--plan") String plan,
      @Option(names = "--per-day") Long perDay,
      @Option(names = "--service-name") String serviceName,
      @Option(names = "--contact") String contact,
      @Option(names = "--terms-file") Path termsFile,
      @Option(names = "--new-code") boolean newCode) {
    var response = plane.get("/sign-up");
    var wantedMode = mode == null ? response.get("mode").stringValue() : mode;
    if (newCode && !wantedMode.equals("code")) {
      throw wrongUse("--new-code is only valid with: sign-up code");
    }
    var changes =
        Json.object()
            .put("mode", mode)
            .put("plan", plan)
            .put("per_day", perDay)
            .put("service_name", serviceName)
            .put("contact", contact)
            .put("terms", termsFile == null ? null : terms(termsFile));
    if (newCode || changes.valueStream().anyMatch(value -> !value.isNull())) {
      response = plane.put("/sign-up", changes.put("mode", wantedMode).put("new_code", newCode));
    }
    print(response, describe(response));
    if (!wantedMode.equals("off")) {
      warnOfUnboundedCells();
      if (response.path("default_operator_enabled").asBoolean(false)) {
        progress.println(
            "the default account is still enabled; make your own account an operator, then run:"
                + " tools/tenant.sh operator operator@localhost off --keep-passwords");
      }
    }
  }

  private void warnOfUnboundedCells() {
    for (var cell : plane.get("/cells").get("cells")) {
      if (!cell.hasNonNull("capacity")) {
        var brokers =
            Stream.concat(Stream.of(cell.get("base_url")), cell.get("standby_urls").valueStream());
        progress.printf(
            "cell %s has no capacity limit, so only a full disk stops sign-ups: tools/tenant.sh cell"
                + " %1$s %s --capacity N%n",
            cell.get("slug").asString(),
            brokers.map(JsonNode::asString).collect(Collectors.joining(" ")));
      }
    }
  }

  private static String terms(Path file) {
    try {
      return TextFile.read(file).strip();
    } catch (IOException e) {
      throw CommandException.unreadable(file, e);
    }
  }

  private static String describe(JsonNode response) {
    var rules =
        Stream.of("mode", "code", "plan", "per_day", "contact", "service_name", "terms")
            .filter(response::hasNonNull)
            .map(name -> "%-8s %s".formatted(name, response.get(name).asString()))
            .collect(Collectors.joining("\n"));
    var waiting = response.get("waiting");
    return waiting.isEmpty() ? rules : rules + "\n\n" + table(waiting, "id", "email");
  }

  /** Prints the confirmation link of a pending sign-up request, for the operator to send. */
  @Command(name = "sign-up-link")
  void signUpLink(@Parameters(paramLabel = "REQUEST-ID") String id) {
    var response = plane.post("/sign-up/" + part(id) + "/link", Json.object());
    print(response, response.get("link").stringValue());
  }

  /** Lists a tenant's accounts, also those without a role. */
  @Command
  void users(@Parameters(paramLabel = "SLUG") String slug) {
    var response = plane.get("/tenants/" + part(slug) + "/users");
    printTable(
        response,
        "users",
        "email",
        "roles",
        "operator",
        "user_id",
        "verified_by",
        "second_factor",
        "last_sign_in_at",
        "link_seen_by");
  }

  /** Grants or removes the rights of an operator. */
  @Command
  void operator(
      @Parameters(paramLabel = "EMAIL") String email,
      @Parameters(paramLabel = "on | off") String state,
      @Option(names = "--keep-passwords") boolean keepPasswords) {
    boolean enabled = state.equals("on");
    if (!enabled && !state.equals("off")) {
      throw wrongUse("operator takes on or off");
    }
    var body = Json.object().put("email", email).put("enabled", enabled);
    var response = plane.put("/operators", body.put("keep_passwords", keepPasswords));
    print(
        response,
        email + (enabled ? " is an operator" : " is not an operator") + describeRemoval(response));
  }

  @Command(name = "delete-user")
  void deleteUser(
      @Parameters(paramLabel = "EMAIL") String email, @Option(names = "--tenant") String tenant) {
    var response = plane.delete("/users", account(email, tenant));
    var text = response.get("existed").asBoolean() ? "%s is deleted" : "there is no account '%s'";
    print(response, text.formatted(email) + describeRemoval(response));
  }

  @Command(name = "reset-second-factor")
  void resetSecondFactor(
      @Parameters(paramLabel = "EMAIL") String email, @Option(names = "--tenant") String tenant) {
    var response = plane.delete("/users/second-factor", account(email, tenant));
    var outcome =
        response.get("existed").asBoolean()
            ? " signs in with the password alone now; its sessions have ended"
            : " has no second factor";
    print(response, email + outcome);
  }

  /** Issues a one-time link. With a role it is an invitation, without one a password reset link. */
  @Command
  void link(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Parameters(paramLabel = "EMAIL") String email,
      @Option(names = "--invite") String role,
      @Option(names = "--copy") boolean copy) {
    var path = "/clusters/" + part(cluster) + "/members/";
    var body = Json.object().put("email", email).put("role", role).put("copy", copy);
    var response = plane.post(path + (role == null ? "reset" : "invitations"), body);
    var done =
        response.get("mailed").asBoolean()
            ? "a link is on its way"
            : "has an account, and is now " + role;
    print(
        response,
        response.get("link").isNull() ? email + ": " + done : response.get("link").asString());
  }
}
