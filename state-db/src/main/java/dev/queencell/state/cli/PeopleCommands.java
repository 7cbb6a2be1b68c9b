package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The commands of {@code tools/tenant.sh} for the sign-up, and for accounts. */
final class PeopleCommands {
  private PeopleCommands() {}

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
          .append(Commands.table(response.get("keys"), "id", "name", "scopes", "created_by"));
    }
    return text.toString();
  }

  /** The command-line arguments that identify an account. */
  static final class AccountName {
    @Parameters(paramLabel = "EMAIL")
    private String email;

    @Option(names = "--tenant")
    private String tenant;

    ObjectNode body() {
      var body = Json.object().put("email", email);
      return tenant == null ? body : body.put("tenant_slug", tenant);
    }
  }

  /**
   * Changes the given sign-up settings, then shows all of them and the pending sign-up requests.
   */
  @Command(name = "sign-up")
  static final class SignUp implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "off | code | open", arity = "0..1")
    private String mode;

    @Option(names = "--plan")
    private String plan;

    @Option(names = "--per-day")
    private Long perDay;

    @Option(names = "--service-name")
    private String serviceName;

    @Option(names = "--contact")
    private String contact;

    @Option(names = "--terms-file")
    private Path termsFile;

    @Option(names = "--new-code")
    private boolean newCode;

    @Override
    public void run() {
      var response = commands.plane.get("/sign-up");
      var wantedMode = mode == null ? response.get("mode").stringValue() : mode;
      if (newCode && !wantedMode.equals("code")) {
        throw commands.wrongUse("--new-code is only valid with: sign-up code");
      }
      var changes = changes();
      if (newCode || changes.valueStream().anyMatch(value -> !value.isNull())) {
        response =
            commands.plane.put(
                "/sign-up", changes.put("mode", wantedMode).put("new_code", newCode));
      }
      commands.print(response, describe(response));
      if (!wantedMode.equals("off")) {
        warnOfUnboundedCells();
        if (response.path("default_operator_enabled").asBoolean(false)) {
          commands.progress.println(
              "the default account is still enabled; make your own account an operator, then run:"
                  + " tools/tenant.sh operator operator@localhost off --keep-passwords");
        }
      }
    }

    private void warnOfUnboundedCells() {
      for (var cell : commands.plane.get("/cells").get("cells")) {
        if (!cell.hasNonNull("capacity")) {
          var brokers =
              Stream.concat(
                  Stream.of(cell.get("base_url")), cell.get("standby_urls").valueStream());
          commands.progress.printf(
              "cell %s has no capacity limit, so only a full disk stops sign-ups: tools/tenant.sh cell"
                  + " %1$s %s --capacity N%n",
              cell.get("slug").asString(),
              brokers.map(JsonNode::asString).collect(Collectors.joining(" ")));
        }
      }
    }

    private ObjectNode changes() {
      try {
        return Json.object()
            .put("mode", mode)
            .put("plan", plan)
            .put("per_day", perDay)
            .put("service_name", serviceName)
            .put("contact", contact)
            .put("terms", termsFile == null ? null : TextFile.read(termsFile).strip());
      } catch (IOException e) {
        throw CommandException.unreadable(termsFile, e);
      }
    }

    private static String describe(JsonNode response) {
      var rules =
          Stream.of("mode", "code", "plan", "per_day", "contact", "service_name", "terms")
              .filter(response::hasNonNull)
              .map(name -> "%-8s %s".formatted(name, response.get(name).asString()))
              .collect(Collectors.joining("\n"));
      var waiting = response.get("waiting");
      return waiting.isEmpty() ? rules : rules + "\n\n" + Commands.table(waiting, "id", "email");
    }
  }

  /** Prints the confirmation link of a pending sign-up request, for the operator to send. */
  @Command(name = "sign-up-link")
  static final class SignUpLink implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "REQUEST-ID")
    private String id;

    @Override
    public void run() {
      var response = commands.plane.post("/sign-up/" + part(id) + "/link", Json.object());
      commands.print(response, response.get("link").stringValue());
    }
  }

  /** Lists a tenant's accounts, also those without a role. */
  @Command(name = "users")
  static final class Users implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "SLUG")
    private String slug;

    @Override
    public void run() {
      var response = commands.plane.get("/tenants/" + part(slug) + "/users");
      commands.print(
          response,
          Commands.table(
              response.get("users"),
              "email",
              "roles",
              "operator",
              "user_id",
              "verified_by",
              "second_factor",
              "last_sign_in_at",
              "link_seen_by"));
    }
  }

  /** Grants or removes the rights of an operator. */
  @Command(name = "operator")
  static final class Operator implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(index = "0", paramLabel = "EMAIL")
    private String email;

    @Parameters(index = "1", paramLabel = "on | off")
    private String state;

    @Option(names = "--keep-passwords")
    private boolean keepPasswords;

    @Override
    public void run() {
      boolean enabled = state.equals("on");
      if (!enabled && !state.equals("off")) {
        throw commands.wrongUse("operator takes on or off");
      }
      var body = Json.object().put("email", email).put("enabled", enabled);
      var response = commands.plane.put("/operators", body.put("keep_passwords", keepPasswords));
      commands.print(
          response,
          email
              + (enabled ? " is an operator" : " is not an operator")
              + describeRemoval(response));
    }
  }

  @Command(name = "delete-user")
  static final class DeleteUser implements Runnable {
    @ParentCommand private Commands commands;
    @Mixin private AccountName account;

    @Override
    public void run() {
      var response = commands.plane.delete("/users", account.body());
      var text = response.get("existed").asBoolean() ? "%s is deleted" : "there is no account '%s'";
      commands.print(response, text.formatted(account.email) + describeRemoval(response));
    }
  }

  @Command(name = "reset-second-factor")
  static final class ResetSecondFactor implements Runnable {
    @ParentCommand private Commands commands;
    @Mixin private AccountName account;

    @Override
    public void run() {
      var response = commands.plane.delete("/users/second-factor", account.body());
      var outcome =
          response.get("existed").asBoolean()
              ? " signs in with the password alone now; its sessions have ended"
              : " has no second factor";
      commands.print(response, account.email + outcome);
    }
  }
}
