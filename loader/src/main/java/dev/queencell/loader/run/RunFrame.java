package dev.queencell.loader.run;

import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenTransport;
import dev.queencell.client.QueueOptions;
import dev.queencell.http.Json;
import dev.queencell.loader.account.Backlog;
import dev.queencell.loader.account.TenantTotals;
import dev.queencell.loader.account.Verdict;
import dev.queencell.loader.fault.Fault;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.measure.IntervalFiles;
import dev.queencell.loader.measure.Reason;
import dev.queencell.loader.measure.WholeFile;
import dev.queencell.loader.options.CellHome;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.record.Builds;
import dev.queencell.loader.record.HostSampler;
import dev.queencell.loader.record.HostShape;
import dev.queencell.loader.record.RunRecord;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.node.ObjectNode;

/**
 * What is the same for every mode that measures: the configuration line first, the record's
 * heading, then, after the mode's own part, the judgement, the final lines, the record and the exit
 * code. The result is printed before the record is written, and a record that can't be written
 * costs neither the result nor the exit code.
 */
public final class RunFrame {
  private static final int EXIT_SETUP_FAILED = 1;
  private static final int EXIT_VERDICT_FAILED = 3;
  private static final int EXIT_INTERRUPTED = 130;

  private final Invocation invocation;
  private final String mode;
  private final String target;
  private final CellHome home;
  private final Console console;
  private final Path out;
  private final String runId;
  private RunRecord record;
  private QueenTransport transport;

  /** The part of a mode that may find that it can't start. */
  public interface Body {
    int run(RunFrame frame) throws SetupException, IOException, InterruptedException;
  }

  /**
   * What a run found out about its messages.
   *
   * @param verified false gives no verdict
   * @param stages the pipeline's stages; null where there is none
   * @param detail follows the verdict in parentheses; empty for nothing
   */
  public record Findings(
      boolean verified,
      Verdict verdict,
      List<TenantTotals> totals,
      RunRecord.Stages stages,
      String detail) {}

  private RunFrame(Invocation invocation) {
    this.invocation = invocation;
    mode = options().get(OptionSet.MODE);
    target = options().get(RunOptions.TARGET, "broker");
    home = CellHome.find(options(), invocation.environment());
    console = new Console(invocation.out(), invocation.terminal());
    out = Path.of(options().get(RunOptions.OUT));
    runId =
        options().isGiven(RunOptions.RUN_ID)
            ? options().get(RunOptions.RUN_ID)
            : (mode.equals("cloud") ? mode + "-" + target : mode)
                + "-"
                + System.currentTimeMillis() / 1000;
  }

  /** Runs a mode's body; a set-up that fails is said in words and ends with 1. */
  public static int run(Invocation invocation, Body body) throws InterruptedException {
    RunOptions.check(invocation.options());
    try {
      return body.run(new RunFrame(invocation));
    } catch (SetupException e) {
      invocation.out().println("set-up failed: " + e.getMessage());
    } catch (IOException e) {
      invocation.out().println("set-up failed: " + Reason.of(e));
    }
    return EXIT_SETUP_FAILED;
  }

  public Options options() {
    return invocation.options();
  }

  public CellHome home() {
    return home;
  }

  public Console console() {
    return console;
  }

  public Path out() {
    return out;
  }

  public String runId() {
    return runId;
  }

  public Interruption interruption() {
    return invocation.interruption();
  }

  /** Opens connections to the one broker of a mode without tenants; see {@link #open}. */
  public QueenTransport openBroker(int connections) throws SetupException, IOException {
    var given = options().get(RunOptions.BROKER_URL);
    var url = given != null ? given : home.get("QUEENCELL_BROKER_URL", "http://127.0.0.1:6632");
    return open(url, url, null, connections, List.of());
  }

  /**
   * Says the configuration, reads what the record says of the machine and the builds, and opens the
   * run's connections.
   *
   * @param url what the load goes to
   * @param brokerUrl where the broker answers about itself; null when that isn't known
   * @param proxyUrl the same of the proxy; null when it isn't in the path
   * @param connections most at once
   * @param trusted certificates for TLS; empty for the JDK's authorities
   */
  public QueenTransport open(
      String url, String brokerUrl, String proxyUrl, int connections, List<Certificate> trusted)
      throws SetupException, IOException {
    Files.createDirectories(out);
    var line =
        "config "
            + options().line()
            + (options().line().contains(" url=") ? "" : " url=" + url)
            + (options().isGiven(RunOptions.RUN_ID) ? "" : " run-id=" + runId);
    console.line(line);
    record =
        new RunRecord(runId, mode, target, options().get(RunOptions.NOTE), line)
            .set("host", HostShape.read(out))
            .set("cell", cell())
            .set("builds", Builds.read(brokerUrl, proxyUrl));
    if (RunOptions.rehearsed(options())) {
      Rehearsal.run(options());
    }
    int idle = options().get(RunOptions.IDLE_CONNS, 0);
    try {
      transport =
          new QueenTransport(
              URI.create(url),
              QueenTransport.Options.DEFAULTS
                  .withConnectionsMax(connections)
                  .withIdleConnectionsMax(idle == 0 ? connections : idle)
                  .withResponseTimeoutMs(options().get(RunOptions.TIMEOUT)),
              trusted);
      return transport;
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

  /** What the mode's options say of its queues; 0 keeps messages for ever. */
  public QueueOptions queueOptions() {
    int completedSeconds = options().get(RunOptions.COMPLETED_RETENTION);
    int pendingSeconds = options().get(RunOptions.PENDING_RETENTION, 0);
    var queue =
        QueueOptions.UNCHANGED
            .leaseSeconds(options().get(RunOptions.LEASE_TIME))
            .completedRetentionSeconds(completedSeconds)
            .retentionSeconds(pendingSeconds)
            .with("retentionEnabled", completedSeconds > 0 || pendingSeconds > 0);
    return options().declares(RunOptions.DEDUP_WINDOW)
        ? queue.dedupWindowSeconds(options().get(RunOptions.DEDUP_WINDOW))
        : queue;
  }

  /** Gives a queue its options; proves on the way that the broker answers. */
  public static void configure(QueenClient client, String queue, QueueOptions options)
      throws SetupException {
    try {
      client.configure(queue, options);
    } catch (QueenException e) {
      throw new SetupException(e.getMessage());
    }
  }

  /** Runs a load that accounts in its bench's ledger, from its start to its last consumer's end. */
  public LoadRun run(Bench bench, Load load, List<? extends PollingWorker> consumers)
      throws IOException, InterruptedException {
    return run(bench, load, consumers, Drainage.of(bench));
  }

  /** Runs a load that accounts in its own way. */
  public LoadRun run(
      Bench bench, Load load, List<? extends PollingWorker> consumers, Drainage drainage)
      throws IOException, InterruptedException {
    try (var files =
            new IntervalFiles(out, runId, bench.counters(), bench.latencies(), bench.window());
        var host = HostSampler.start()) {
      var run = new LoadRun(bench, load, consumers, drainage, this, files);
      run.run();
      record.json().putArray("hostUse").add(host.report(bench.window()).put("runId", runId));
      return run;
    }
  }

  /**
   * Judges by the bench's ledger, says the result, writes the record; returns the exit code. The
   * broker is asked about the tenants that are short.
   */
  public int conclude(LoadRun run, boolean verified) {
    var bench = run.bench();
    var before = bench.ledger().totals(_ -> Backlog.UNKNOWN);
    var shorted =
        bench.members().stream().filter(m -> before.get(m.index()).missing() > 0).toList();
    var backlogs = Backlogs.ask(shorted);
    var nothing = new Backlog(true, 0, Map.of());
    var totals = bench.ledger().totals(i -> backlogs.getOrDefault(i, nothing));
    return conclude(run, new Findings(verified, Verdict.over(totals), totals, null, ""));
  }

  /** Says the result, writes the record; returns the exit code. */
  public int conclude(LoadRun run, Findings findings) {
    var bench = run.bench();
    var verdict = findings.verdict();
    boolean verified = findings.verified();
    var text = verified ? verdict.kind().text() : "UNVERIFIED";
    var health = run.health(transport.connectionWaits());
    boolean partial = interruption().isRaised();
    record
        .verdict(text, verified, partial, verdict, findings.totals())
        .stages(findings.stages())
        .counts(bench.counters(), bench.window())
        .latencies(bench.latencies())
        .health(health)
        .set("faults", faults(bench.judge()));
    new FinalLines(console, record.json()).say(findings, health, text, partial);
    write();
    if (partial) {
      return EXIT_INTERRUPTED;
    }
    boolean failureCounts = options().get(RunOptions.FAIL_ON_VERIFY, true);
    return verified && verdict.kind() == Verdict.Kind.FAIL && failureCounts
        ? EXIT_VERDICT_FAILED
        : 0;
  }

  private static ObjectNode faults(Judge judge) {
    var node = Json.object();
    for (var fault : Fault.values()) {
      node.putObject(fault.word())
          .put("asked", judge.plan().count(fault))
          .put("injected", judge.injected(fault));
    }
    return node;
  }

  private void write() {
    var file = out.resolve(runId + ".json");
    record.set("output", Json.mapper().valueToTree(console.lines()));
    try {
      WholeFile.write(file, record.json());
      console.line("record: " + file);
    } catch (IOException e) {
      console.line("the record could not be written: " + Reason.of(e) + "; it follows");
      console.line(record.json().toString());
    }
  }
}
