package dev.queencell.loader.provision;

import dev.queencell.loader.measure.Reason;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Exit;
import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The mode {@code provision}, which creates the test tenants for load runs. Declares its options,
 * and takes their defaults from the queue installation's home directory.
 */
public final class ProvisionMode {
  private static final String SLUG = "[a-z0-9][a-z0-9-]{0,61}";
  private static final Option<Integer> TENANTS =
      Option.integer(
          "tenants", 1, 1, 100_000, "", "total number of tenants, including existing ones");
  private static final Option<String> PREFIX =
      Option.text(
          "prefix",
          "t",
          "[a-z][a-z0-9-]{0,40}",
          "the start of a slug",
          "prefix of the tenants' slugs, followed by a number");
  private static final Option<String> PLAN =
      Option.text(
          "plan",
          "bench",
          SLUG,
          "a plan's slug",
          "plan of new tenants; if given, existing tenants move to it too");
  private static final Option<String> CELL =
      Option.text(
          "cell",
          null,
          SLUG,
          "a cell's slug",
          "cell of new tenants (default: from cell.env, else bench)");
  private static final Option<String> FILE =
      Option.any(
          "file",
          "a file",
          "stores the tenants' API keys (default: tenants.json in the cell's home, else in"
              + " the working directory)");
  private static final Option<String> STATE_URL =
      Option.url(
          "state-url",
          "the tenant-state service (default: from cell.env, else http://127.0.0.1:6720)");
  private static final Option<String> TOKEN =
      Option.any(
          "token",
          "a token",
          "the tenant-state service's admin token (default: QUEENCELL_ADMIN_TOKEN, else the"
              + " file named in cell.env)");

  public static final OptionSet OPTIONS =
      OptionSet.ofMode(
              "provision",
              "Creates tenants through the tenant-state service and keeps their API keys in a"
                  + " file. A repeated run creates only missing tenants.")
          .with(Home.HOME, TENANTS, PREFIX, PLAN, CELL, FILE, STATE_URL, TOKEN);

  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private ProvisionMode() {}

  /** Runs the mode; returns the exit code. */
  public static int run(
      Options options,
      Map<String, String> environment,
      PrintStream out,
      BooleanSupplier interrupted) {
    var home = Home.find(options, environment);
    var token = options.isGiven(TOKEN) ? options.get(TOKEN) : adminToken(home, environment);
    var url = options.get(STATE_URL, home.get("QUEENCELL_STATE_URL", "http://127.0.0.1:6720"));
    var cell = options.get(CELL, home.get("QUEENCELL_CELL_SLUG", "bench"));
    var file = home.tenantsFile(options, FILE);
    var prefix = options.get(PREFIX);
    try (var control = new ControlPlane(url, token, DEADLINE)) {
      var plan = options.get(PLAN);
      var provisioner =
          new Provisioner(control, file, prefix, plan, cell, out::println, interrupted);
      var outcome = provisioner.provision(options.get(TENANTS));
      var plans = provisioner.settlePlans(options.get(TENANTS), options.isGiven(PLAN));
      out.printf(
          "%s: %d created, %d given a new key, %d kept%s%n",
          file, outcome.created(), outcome.rekeyed(), outcome.kept(), plansText(plans, plan));
      return interrupted.getAsBoolean() ? Exit.INTERRUPTED : 0;
    } catch (IOException e) {
      out.println("provisioning failed: " + Reason.of(e));
      return Exit.SETUP_FAILED;
    } catch (IllegalStateException e) {
      out.println("provisioning failed: " + e.getMessage());
      return Exit.SETUP_FAILED;
    }
  }

  private static String plansText(Map<String, Integer> counts, String wanted) {
    var text = new StringBuilder();
    counts.forEach((plan, count) -> text.append("; %d on the plan %s".formatted(count, plan)));
    if (!counts.keySet().stream().allMatch(wanted::equals)) {
      text.append("; NOT all are on the plan %s: -plan %s moves them".formatted(wanted, wanted));
    }
    return text.toString();
  }

  /**
   * The admin token of the environment, or else of the file that it or the home names.
   *
   * @throws BadOptionException when there is none
   */
  public static String adminToken(Home home, Map<String, String> environment) {
    var token = environment.getOrDefault("QUEENCELL_ADMIN_TOKEN", "").strip();
    if (!token.isEmpty()) {
      return token;
    }
    var file =
        environment.getOrDefault(
            "QUEENCELL_ADMIN_TOKEN_FILE", home.get("QUEENCELL_ADMIN_TOKEN_FILE", null));
    if (file == null) {
      throw new BadOptionException(
          "-token has no value; it takes the tenant-state service's admin token");
    }
    try {
      return TextFile.read(Path.of(file)).strip();
    } catch (IOException e) {
      throw new BadOptionException("the admin token's file %s can't be read".formatted(file));
    }
  }
}
