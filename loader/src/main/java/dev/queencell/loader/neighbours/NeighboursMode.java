package dev.queencell.loader.neighbours;

import dev.queencell.loader.measure.Reason;
import dev.queencell.loader.measure.WholeFile;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Exit;
import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.provision.ProvisionMode;
import dev.queencell.loader.run.ClientTls;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SetupException;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * Runs the load mode {@code neighbours}: for each noisy-neighbour scenario it measures quiet
 * tenants beside a heavy one, then prints a table, writes a result file and returns the exit code.
 */
public final class NeighboursMode {
  private static final Option<String> KINDS =
      Option.text(
          "kinds",
          null,
          "[a-z0-9-]+(,[a-z0-9-]+)*",
          "names, separated by commas",
          "the noisy-neighbour scenarios to run (default: all)");
  private static final Option<String> SECOND_CELL =
      Option.text(
          "second-cell",
          null,
          "[a-z0-9-]+",
          "slug",
          "a registered cell, for move-in and move-out, which are skipped without one");
  private static final Option<Boolean> LIST = Option.flag("list", false, "only list the kinds");
  private static final Option<Integer> SECONDS =
      Option.integer("seconds", 10, 1, 60, "s", "length of the load of each kind");
  private static final Option<Integer> QUIET_TENANTS =
      Option.integer("quiet-tenants", 3, 1, 50, "", "tenants that send 10 messages a second each");
  private static final Option<Double> P99_MS =
      Option.decimal("p99-ms", 250, 1, 600_000, "ms", "the limit for a quiet tenant's p99 latency");

  public static final OptionSet OPTIONS =
      OptionSet.ofMode(
              "neighbours",
              "Runs quiet tenants beside one heavy tenant at a time, and reports their errors"
                  + " and latency.")
          .with(
              Home.HOME, KINDS, SECOND_CELL, LIST, SECONDS, QUIET_TENANTS, P99_MS, RunOptions.OUT);

  private static final int WARM_UP_SECONDS = 2;

  private final Invocation call;
  private final Options options;
  private final Home home;
  private final Endpoint controlPlane;
  private final URI proxy;

  private NeighboursMode(Invocation call, Home home, Endpoint controlPlane) {
    this.call = call;
    this.home = home;
    this.controlPlane = controlPlane;
    options = call.options();
    proxy = URI.create(home.get("QUEENCELL_PROXY_URL", "http://127.0.0.1:6711"));
  }

  /** Runs the mode; returns the exit code. */
  public static int run(Invocation call) throws InterruptedException {
    var options = call.options();
    var kinds = kinds(options.get(KINDS));
    if (options.get(LIST)) {
      kinds.forEach(kind -> call.out().printf("%-16s %s%n", kind.name(), kind.does()));
      return 0;
    }
    if (options.get(SECOND_CELL) == null) {
      kinds = without(kinds, Movers.KINDS, options, "move-in and move-out require -second-cell");
    }
    var home = Home.find(options, call.environment());
    if (!home.get("QUEENCELL_TARGETS", "off").equals("trusted")) {
      var refusal = "hanging-targets requires a cell with --targets trusted";
      kinds = without(kinds, List.of(HangingTargets.KIND), options, refusal);
    }
    var state = URI.create(home.get("QUEENCELL_STATE_URL", "http://127.0.0.1:6720"));
    var token = Map.of("x-queen-cp-token", ProvisionMode.adminToken(home, call.environment()));
    try {
      var tls = new ClientTls(home.get("QUEENCELL_TLS_CERT", null), false);
      try (var pool = Endpoint.newPool(tls)) {
        return new NeighboursMode(call, home, new Endpoint(pool, tls, state, token)).run(kinds);
      }
    } catch (IOException e) {
      call.out().println("set-up failed: " + Reason.of(e));
    } catch (SetupException e) {
      call.out().println("set-up failed: " + e.getMessage());
    }
    return Exit.SETUP_FAILED;
  }

  private static List<Kind> kinds(String names) {
    return names == null
        ? Kind.all()
        : Arrays.stream(names.split(",", -1)).distinct().map(NeighboursMode::kind).toList();
  }

  /** Leaves out the kinds that can't run here, and refuses a command line that names one. */
  private static List<Kind> without(
      List<Kind> kinds, List<Kind> impossible, Options options, String refusal) {
    var others = kinds.stream().filter(kind -> !impossible.contains(kind)).toList();
    if (options.get(KINDS) != null && others.size() < kinds.size()) {
      throw new BadOptionException(refusal);
    }
    return others;
  }

  private static Kind kind(String name) {
    return Kind.all().stream()
        .filter(kind -> kind.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new BadOptionException(
                "-kinds has '%s'; -list prints the valid names".formatted(name)));
  }

  private int run(List<Kind> kinds) throws IOException, InterruptedException {
    checkProxy();
    var out = Files.createDirectories(Path.of(options.get(RunOptions.OUT)));
    var outcomes = new ArrayList<Outcome>();
    try (var quiet = newTrial()) {
      var tenants =
          Stream.generate(() -> quiet.tenant("pro", "timers").api)
              .limit(options.get(QUIET_TENANTS))
              .toList();
      runQuiet(tenants, WARM_UP_SECONDS);
      call.out().println(Outcome.HEADING);
      for (var kind : kinds) {
        if (!call.interruption().isRaised()) {
          outcomes.add(tryKind(kind, tenants));
          call.out().println(outcomes.getLast().row());
          write(out.resolve("neighbours.json"), outcomes, outcomes.size() < kinds.size());
        }
      }
    }
    if (call.interruption().isRaised()) {
      return Exit.INTERRUPTED;
    }
    call.out().println("VERDICT: " + Outcome.verdict(outcomes, options.get(P99_MS)));
    return outcomes.stream().allMatch(Outcome::passes) ? 0 : Exit.VERDICT_FAILED;
  }

  private void checkProxy() {

    var health =
        new Endpoint(controlPlane.http(), controlPlane.tls(), proxy, Map.of())
            .must("GET", "/healthz", null);
    if (!health.json().path("enforce").asBoolean(false)) {
      throw new SetupException(
          "the proxy does not enforce limits; run `tools/tenant.sh enforce on`");
    }
  }

  private Trial newTrial() {
    var measured = home.get("QUEENCELL_CELL_SLUG", "bench");
    return new Trial(controlPlane, proxy, measured, options.get(SECOND_CELL));
  }

  private Outcome tryKind(Kind kind, List<Endpoint> quietTenants)
      throws IOException, InterruptedException {
    try (var trial = newTrial()) {
      var load = kind.prepare().apply(trial);
      trial.endIn(options.get(SECONDS));
      // The quiet tenants have begun by then, so they meet even a load that is a single call.
      var heavy =
          Thread.ofPlatform()
              .daemon()
              .start(() -> {
                if (Interrupts.sleep(300)) {
                  load.run();
                }
              });
      var results = runQuiet(quietTenants, options.get(SECONDS));
      heavy.join();
      return Outcome.of(kind, results, trial, options.get(P99_MS));
    } catch (SetupException e) {
      return Outcome.notTried(kind, e.getMessage());
    }
  }

  private static List<QuietRun.Result> runQuiet(List<Endpoint> tenants, int seconds)
      throws InterruptedException {
    try (var threads = Executors.newCachedThreadPool()) {
      var runs = tenants.stream().map(api -> new QuietRun(api, seconds)).toList();
      return threads.invokeAll(runs).stream().map(Future::resultNow).toList();
    }
  }

  private void write(Path file, List<Outcome> outcomes, boolean partial) throws IOException {
    var record = Json.object().put("kind", "neighbours").put("partial", partial);
    record.put("verdict", Outcome.verdict(outcomes, options.get(P99_MS)));
    record.put("p99LimitMs", options.get(P99_MS)).put("seconds", options.get(SECONDS));
    record.put("quietTenants", options.get(QUIET_TENANTS));
    record.put(
        "tls", proxy.getScheme().equals("https") ? controlPlane.tls().provider().getName() : null);
    record.put("cellCpus", home.get("QUEENCELL_CELL_CPUS", null));
    record.put("cellMemGib", home.get("QUEENCELL_CELL_MEM", null));
    WholeFile.write(file, record.putPOJO("kinds", outcomes));
  }
}
