package dev.queencell.loader.run;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenTransport;
import dev.queencell.client.QueueOptions;
import dev.queencell.loader.account.Backlog;
import dev.queencell.loader.account.Column;
import dev.queencell.loader.account.DeliveryVerdict;
import dev.queencell.loader.account.TenantTotals;
import dev.queencell.loader.measure.Health;
import dev.queencell.loader.measure.IntervalFiles;
import dev.queencell.loader.measure.Meter;
import dev.queencell.loader.measure.Reason;
import dev.queencell.loader.measure.SteadyWindow;
import dev.queencell.loader.measure.WholeFile;
import dev.queencell.loader.options.Exit;
import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Alternation;
import dev.queencell.loader.record.Builds;
import dev.queencell.loader.record.HostSampler;
import dev.queencell.loader.record.HostShape;
import dev.queencell.loader.record.RunRecord;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import tools.jackson.databind.node.ObjectNode;

/**
 * The steps that the load modes share, except {@code neighbours}: printing the configuration and
 * starting the JSON result file (the record), then, after the mode's own part, the verdict, the
 * final summary, the record and the exit code. The result is printed before the record is written,
 * and a failure to write the record changes neither the result nor the exit code.
 */
public final class RunFrame {
  /** Connections for depth queries and the like, beside pushes, pops and acks. */
  private static final int SPARE_CONNECTIONS = 8;

  /** Lets consumers park before the first push is due. */
  private static final long HEAD_START_MS = 100;

  /** The same with time to open the run's files and samplers on a slow machine. */
  private static final long WARMED_UP_HEAD_START_MS = 500;

  /** Marks the queue as one that the measuring tools' reset may delete (stored-tenants.sql). */
  private static final String NAMESPACE = "queencell-loader";

  public final Options options;
  public final Home home;
  public final Console console;
  public final Interruption interruption;
  public final Path out;
  public final String runId;
  QueenTransport transport;
  private final List<QueenTransport> transports = new ArrayList<>();
  private final RunRecord record = new RunRecord(Json.object());
  private ClientTls tls;
  private Bench bench;
  private List<Options> sides = List.of();
  private Health health;

  /** The mode-specific part of a load run, whose set-up may fail. */
  public interface Body {
    int run(RunFrame frame) throws IOException, InterruptedException;
  }

  private RunFrame(Invocation invocation) {
    options = RunOptions.withSeed(invocation.options());
    interruption = invocation.interruption();
    home = Home.find(options, invocation.environment());
    console = new Console(invocation.out(), invocation.terminal());
    out = Path.of(options.get(RunOptions.OUT));
    var mode = options.get(OptionSet.MODE);
    var target = options.get(RunOptions.TARGET, "broker");
    var kind = options.declares(RunOptions.TARGET) ? mode + "-" + target : mode;
    runId = options.get(RunOptions.RUN_ID, kind + "-" + System.currentTimeMillis() / 1000);
    record.json().put("runId", runId).put("mode", mode).put("target", target);
    record.json().putNull("plans");
  }

  /** Records how many of the run's tenants are on each plan. */
  public void recordPlans(Map<String, Integer> tenantsByPlan) {
    record.set("plans", tenantsByPlan);
  }

  /** Runs a mode's body; a failed set-up prints its reason and exits with 1. */
  public static int run(Invocation invocation, Body body) throws InterruptedException {
    RunOptions.check(invocation.options());
    var frame = new RunFrame(invocation);
    try {
      return body.run(frame);
    } catch (SetupException | QueenException e) {
      invocation.out().println("set-up failed: " + e.getMessage());
    } catch (IOException e) {
      invocation.out().println("set-up failed: " + Reason.of(e));
    } finally {
      frame.transports.forEach(QueenTransport::close);
    }
    return Exit.SETUP_FAILED;
  }

  /** Opens connections to the one broker of a mode without tenants; see {@link #open}. */
  public QueenClient openBroker(int connections) throws IOException, InterruptedException {
    var url = brokerUrl();
    return open(url, url, null, connections, new ClientTls(null, true)).client(brokerCaller(url));
  }

  /**
   * Prints the configuration, reads the machine's description and the builds for the record, and
   * opens the run's connections, which the frame closes.
   *
   * @param url the target of the load
   * @param brokerUrl where the broker reports its build; null when that isn't known
   * @param proxyUrl the same for the proxy; null when the load bypasses it
   * @param connections the most that pushes, pops and acks use at once
   */
  public QueenTransport open(
      String url, String brokerUrl, String proxyUrl, int connections, ClientTls tls)
      throws IOException, InterruptedException {
    Files.createDirectories(out);
    var found =
        (options.line().contains(" url=") ? "" : " url=" + url)
            + (options.isGiven(RunOptions.RUN_ID) ? "" : " run-id=" + runId);
    console.line("config " + options.lineOfApplying() + found);
    record.json().put("note", options.get(RunOptions.NOTE));
    record.json().put("config", "config " + options.line() + found);
    record.set("host", HostShape.read(out));
    record.set("cell", cell());
    var caller = brokerUrl == null ? Caller.ANONYMOUS : brokerCaller(brokerUrl);
    record.set("builds", Builds.read(brokerUrl, caller, proxyUrl));
    if (RunOptions.warmsUp(options)) {
      WarmUp.run(options, WarmUp.SECONDS_MAX);
    }
    this.tls = tls;
    record.json().put("tls", url.startsWith("https:") ? tls.provider().getName() : null);
    transport = openPool(url, connections);
    return transport;
  }

  /**
   * Opens a pool of its own for the consumers, after {@link #openBroker}. In a shared pool waiting
   * pushes would take the consumers' connections, as they can't from another program.
   */
  public QueenClient openBrokerForConsumers(int connections) {
    return openPool(brokerUrl(), connections).client(brokerCaller(brokerUrl()));
  }

  /** Who calls the broker at this URL; see {@link BrokerToken}. */
  public Caller brokerCaller(String url) {
    return BrokerToken.callerAt(url, options, home);
  }

  private String brokerUrl() {
    var usual = home.get("QUEENCELL_BROKER_URL", "http://127.0.0.1:6632");
    return options.get(RunOptions.BROKER_URL, usual);
  }

  /** Opens a connection pool, which the frame closes. A mode calls it only after {@link #open}. */
  public QueenTransport openPool(String url, int connections) {
    int idle = options.get(RunOptions.IDLE_CONNS, 0);
    var pool =
        QueenTransport.Options.DEFAULTS
            .withConnectionsMax(connections + SPARE_CONNECTIONS)
            .withIdleConnectionsMax(idle == 0 ? Integer.MAX_VALUE : idle)
            .withResponseTimeoutMs(options.get(RunOptions.TIMEOUT));
    try {
      transports.add(new QueenTransport(URI.create(url), pool, tls));
      return transports.getLast();
    } catch (IllegalArgumentException e) {
      throw new SetupException(e.getMessage());
    }
  }

  private ObjectNode cell() {
    var cell = Json.object();
    var capped = home.get("QUEENCELL_CAPPED", null);
    cell.put("home", home.get("QUEENCELL_HOME", null));
    cell.put("capped", capped == null ? null : Boolean.valueOf(capped));
    cell.put("cap", home.get("QUEENCELL_CAP", null));
    cell.put("cpus", home.get("QUEENCELL_CELL_CPUS", null));
    cell.put("memGib", home.get("QUEENCELL_CELL_MEM", null));
    return cell;
  }

  /**
   * The options of the queues of a run or of one side; a retention of 0 keeps messages for ever.
   */
  public static QueueOptions queueOptions(Options options) {
    int completedSeconds = options.get(RunOptions.COMPLETED_RETENTION);
    int pendingSeconds = options.get(RunOptions.PENDING_RETENTION, 0);
    var queue =
        QueueOptions.UNCHANGED
            .leaseSeconds(options.get(RunOptions.LEASE_TIME))
            .completedRetentionSeconds(completedSeconds)
            .retentionSeconds(pendingSeconds)
            .with("namespace", NAMESPACE)
            .with("retentionEnabled", completedSeconds > 0 || pendingSeconds > 0);
    return options.declares(RunOptions.DEDUP_WINDOW)
        ? queue.dedupWindowSeconds(options.get(RunOptions.DEDUP_WINDOW))
        : queue;
  }

  /** Runs a load until the tracker has seen all accepted messages. */
  public void load(Load load, List<? extends Worker> consumers)
      throws IOException, InterruptedException {
    load(load, consumers, load.bench.tracker::open, load.bench.judge::drained);
  }

  /**
   * Runs a load from its start to its last consumer's end.
   *
   * @param open the number of outstanding messages, as a quick upper bound
   * @param drained whether no message is outstanding any more
   */
  public void load(
      Load load, List<? extends Worker> consumers, LongSupplier open, BooleanSupplier drained)
      throws IOException, InterruptedException {
    long headStartMs = RunOptions.warmsUp(options) ? WARMED_UP_HEAD_START_MS : HEAD_START_MS;
    var window =
        new SteadyWindow(
            System.nanoTime() + headStartMs * 1_000_000,
            System.currentTimeMillis() + headStartMs,
            options.get(RunOptions.RAMP_SEC, 0),
            RunOptions.seconds(options));
    bench = load.bench;
    record.json().put("pushOnly", consumers.isEmpty());
    record.json().put("closedLoop", load instanceof ClosedLoad);
    sides = load.sides();
    load.measureWith(
        new Meter(window, options.get(RunOptions.CROWD, false), RunOptions.sliceSeconds(options)));
    try (var lock = new LoadLock(options);
        var files = new IntervalFiles(out, runId, bench.meter);
        var host = HostSampler.start()) {
      health = new LoadRun(this, load, open, files, lock).run(consumers, drained);
      record.json().putArray("hostUse").add(host.report(window).put("runId", runId));
    }
  }

  /**
   * Concludes from the tracker's counts, and the broker's backlog of the tenants with undelivered
   * messages.
   */
  public int conclude(boolean verified) {
    var totals = totals();
    var verdict = DeliveryVerdict.over(totals);
    if (!verified) {
      verdict =
          new DeliveryVerdict(
              DeliveryVerdict.Kind.UNVERIFIED, verdict.reasons(), verdict.offenders());
    }
    return conclude(verdict, totals, Json.object(), "");
  }

  /** The same with the mode's own reasons to fail, and its own keys of the record. */
  public int conclude(List<String> failures, ObjectNode findings) {
    var totals = totals();
    return conclude(DeliveryVerdict.over(totals).with(failures), totals, findings, "");
  }

  private List<TenantTotals> totals() {
    var before = bench.tracker.totals(_ -> Backlog.UNKNOWN);
    var shorted = bench.members.stream().filter(m -> before.get(m.index()).get(Column.MISSING) > 0);
    var backlogs = Backlogs.fetch(shorted.toList());
    return bench.tracker.totals(i -> backlogs.getOrDefault(i, new Backlog(true, 0, Map.of())));
  }

  /**
   * Prints the result and writes the record; returns the exit code.
   *
   * @param findings keys of the record for which the mode's values replace the tenants' sums
   * @param remark follows the verdict in the last line
   */
  public int conclude(
      DeliveryVerdict verdict, List<TenantTotals> tenants, ObjectNode findings, String remark) {
    boolean partial = interruption.isRaised();
    record.verdict(verdict, partial, tenants);
    record.numbers(bench.meter, health);
    if (!sides.isEmpty()) {
      int seed = options.get(RunOptions.SEED);
      var described =
          List.of(side(sides.getFirst(), sides.getLast()), side(sides.getLast(), sides.getFirst()));
      record.slices(bench.meter, described, i -> Alternation.sideOf(seed, i));
    }
    record.json().setAll(findings).set("faults", bench.judge.json());
    new FinalLines(console, record.json())
        .print(verdict, health, remark + (partial ? " (partial: interrupted)" : ""));
    write();
    if (partial) {
      return Exit.INTERRUPTED;
    }
    boolean failureCounts = options.get(RunOptions.FAIL_ON_VERIFY, true);
    return verdict.kind() == DeliveryVerdict.Kind.FAIL && failureCounts ? Exit.VERDICT_FAILED : 0;
  }

  private static RunRecord.Side side(Options own, Options other) {
    return new RunRecord.Side(own.get(RunOptions.TARGET), own.lineUnlike(other));
  }

  private void write() {
    var file = out.resolve(runId + ".json");
    record.set("output", console.lines());
    try {
      WholeFile.write(file, record.json());
      console.line("record: " + file);
    } catch (IOException e) {
      console.line("the record could not be written: " + Reason.of(e) + "; it follows");
      console.line(record.json().toString());
    }
  }
}
