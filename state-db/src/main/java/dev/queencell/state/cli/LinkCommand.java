package dev.queencell.state.cli;

import dev.queencell.platform.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * {@code tenant.sh link}: issues a one-time link. With a role it is an invitation, without one a
 * password reset link.
 */
@Command(name = "link")
final class LinkCommand implements Runnable {
  @ParentCommand private Commands commands;

  @Parameters(paramLabel = "CLUSTER", index = "0")
  private String cluster;

  @Parameters(paramLabel = "EMAIL", index = "1")
  private String email;

  @Option(names = "--invite")
  private String role;

  @Option(names = "--copy")
  private boolean copy;

  @Override
  public void run() {
    var path = "/clusters/" + ControlPlane.part(cluster) + "/members/";
    var body = Json.object().put("email", email).put("role", role).put("copy", copy);
    var response = commands.plane.post(path + (role == null ? "reset" : "invitations"), body);
    var done =
        response.get("mailed").asBoolean()
            ? "a link is on its way"
            : "has an account, and is now " + role;
    commands.print(
        response,
        response.get("link").isNull() ? email + ": " + done : response.get("link").asString());
  }
}
