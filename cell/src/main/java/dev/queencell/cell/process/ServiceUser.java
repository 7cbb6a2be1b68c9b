package dev.queencell.cell.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The operating-system user that a queue installation's processes run as. If root starts them, that
 * is an unprivileged user with an entry in the passwd database (PostgreSQL refuses to start
 * otherwise); else it is the current user.
 *
 * @param name the user to switch to; empty when the current one already is unprivileged
 */
public record ServiceUser(Optional<String> name) {
  /** Environment variable that picks the user when root starts a cell. */
  public static final String VARIABLE = "QUEENCELL_USER";

  private static final List<String> USUAL_NAMES = List.of("queencell", "postgres", "nobody");
  private static final Duration LOOKUP_DEADLINE = Duration.ofSeconds(10);

  /**
   * The user for this process: whom {@code QUEENCELL_USER} names, else the first of queencell,
   * postgres and nobody that exists.
   *
   * @throws IllegalStateException when this is root and there is nobody to become
   */
  public static ServiceUser resolve() {
    if (!isRoot()) {
      return new ServiceUser(Optional.empty());
    }
    var wanted = System.getenv().getOrDefault(VARIABLE, "");
    if (!wanted.isBlank()) {
      if (id("-u", wanted).orElse("0").equals("0")) {
        throw new IllegalStateException(
            "the service user is '%s'; it takes an existing user other than root (%s)"
                .formatted(wanted, VARIABLE));
      }
      return new ServiceUser(Optional.of(wanted));
    }
    var usual = USUAL_NAMES.stream().filter(name -> id("-u", name).isPresent()).findFirst();
    if (usual.isEmpty()) {
      throw new IllegalStateException(
          "started by root, and none of the users %s exists to run as; name one with %s"
              .formatted(String.join(", ", USUAL_NAMES), VARIABLE));
    }
    return new ServiceUser(usual);
  }

  /** The user that a cell runs as already. */
  public static ServiceUser named(String name) {
    return new ServiceUser(Optional.of(name).filter(one -> !one.isEmpty() && isRoot()));
  }

  /** The command line that runs {@code command} as this user, with no more rights than it has. */
  public List<String> wrap(List<String> command) {
    if (name.isEmpty()) {
      return command;
    }
    var user = name.get();
    var group =
        id("-g", user).orElseThrow(() -> new IllegalStateException("no user '" + user + "'"));
    var wrapped = new ArrayList<>(List.of("setpriv", "--reuid=" + user, "--regid=" + group));
    wrapped.addAll(List.of("--init-groups", "--inh-caps=-all", "--no-new-privs", "--"));
    wrapped.addAll(command);
    return wrapped;
  }

  /** Makes a file or folder (not what is in it) this user's own. */
  public void own(Path path) throws IOException {
    if (name.isPresent()) {
      var lookup = path.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(path, lookup.lookupPrincipalByName(name.get()));
    }
  }

  /** Whether this process is root's. */
  public static boolean isRoot() {
    try {
      return ((Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid")) == 0;
    } catch (IOException e) {
      throw new IllegalStateException("can't determine the current user: " + e, e);
    }
  }

  private static Optional<String> id(String option, String user) {
    try {
      return Optional.of(
          Command.run(List.of("id", option, "--", user), "", LOOKUP_DEADLINE).strip());
    } catch (IllegalStateException e) {
      return Optional.empty();
    }
  }
}
