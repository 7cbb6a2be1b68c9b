package dev.queencell.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.queencell.cell.api.Api;
import dev.queencell.cell.home.CellHome;
import dev.queencell.measure.file.CsvFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Carries out the actions of a fault-injection run on a real queue installation. Every action that
 * starts or signals a process is a request to {@code tests/chaos.sh}: one line on standard output,
 * with a reply of one line on standard input. The script has a function {@code on_WORD} for the
 * first word of each request.
 *
 * <p>The loads run while this process locks {@code load.lock}, so they also end when it is killed.
 * The script passes that file to the loaders, and removes it.
 */
final class ScriptStage implements Stage, AutoCloseable {
  private static final Duration HEALTH_DEADLINE = Duration.ofSeconds(10);

  /** The postmaster keeps its state in this line of its pid file; pg_ctl reads it the same way. */
  private static final int POSTMASTER_STATE_LINE = 7;

  private final CellHome home;
  private final Path out;
  private final long beganEpochMs;
  private final PrintWriter requests;
  private final BufferedReader replies;
  private final Api anyService;
  private final Map<String, Optional<ProcessHandle>> loads = new HashMap<>();
  private Witnesses witnesses;

  /** Null before the first load. */
  private FileChannel loadLock;

  ScriptStage(
      CellHome home,
      Path out,
      long beganEpochMs,
      int patience,
      PrintWriter requests,
      BufferedReader replies) {
    this.home = home;
    this.out = out;
    this.beganEpochMs = beganEpochMs;
    this.requests = requests;
    this.replies = replies;
    anyService = new Api("", Map.of(), HEALTH_DEADLINE.multipliedBy(patience), List.of());
  }

  /** Sends a request that has no reply. */
  void send(String request) {
    requests.append(request.replace('\n', ' ')).append('\n').flush();
  }

  private String call(String request) throws IOException {
    send(request);
    var reply = replies.readLine();
    if (reply == null) {
      throw new IOException("the script did not respond to '" + request + "'");
    }
    return reply;
  }

  @Override
  public long nowEpochMs() {
    return System.currentTimeMillis();
  }

  @Override
  public void sleep(long ms) throws InterruptedException {
    Thread.sleep(ms);
  }

  @Override
  public void print(String line) {
    send("say " + line);
  }

  @Override
  public Optional<String> whyImpossible(String fault) throws IOException {
    return Optional.of(call("missing " + fault)).filter(why -> !why.isEmpty());
  }

  @Override
  public Begun begin(String fault) throws IOException {
    var reply = call("begin " + fault).split(" ", 2);
    return new Begun(reply[1], reply[0].equals("held"));
  }

  @Override
  public void end(String fault) throws IOException {
    call("end " + fault);
  }

  @Override
  public boolean restartAfter(String fault) throws IOException {
    return call("restart " + fault).equals("started");
  }

  @Override
  public List<String> unhealthyUnits() throws InterruptedException {
    var unhealthy = new ArrayList<String>();
    for (var unit : home.units()) {
      if (!isHealthy(unit)) {
        unhealthy.add(unit);
      }
    }
    return unhealthy;
  }

  private boolean isHealthy(String unit) throws InterruptedException {
    if (unit.endsWith("pg")) {
      return isReady(home.folder().resolve(unit, "postmaster.pid"));
    }
    // The tenants' port may speak TLS, and is open also while no proxy runs.
    var url =
        switch (unit) {
          case "state" -> home.get("STATE_URL") + "/healthz";
          case "broker" -> home.get("BROKER_URL") + "/health";
          default -> "http://127.0.0.1:" + home.port("proxy_admin") + "/healthz";
        };
    return anyService.get(url).status() == 200;
  }

  private static boolean isReady(Path pidFile) {
    try {
      var lines = lines(pidFile);
      return lines.size() > POSTMASTER_STATE_LINE
          && lines.get(POSTMASTER_STATE_LINE).startsWith("ready")
          && Files.isDirectory(Path.of("/proc", lines.getFirst()));
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void provision(int tenants) throws IOException {
    call("provision " + tenants);
  }

  @Override
  public void startLoad(String runId, List<String> options) throws IOException {
    if (loadLock == null) {
      loadLock = FileChannel.open(out.resolve("load.lock"), CREATE, WRITE);
      if (loadLock.tryLock() == null) {
        throw new IOException("another run is using " + out + "; use another --out");
      }
    }
    var pid = call("load " + runId + " " + String.join(" ", options));
    loads.put(runId, ProcessHandle.of(Long.parseLong(pid)));
  }

  @Override
  public boolean isRunning(String runId) {
    return loads.get(runId).filter(ProcessHandle::isAlive).isPresent();
  }

  @Override
  public List<Double> deliveredBySecond(String runId) throws IOException {
    var delivered = new ArrayList<Double>();
    CsvFile.each(
        out.resolve(runId + "-interval.csv"),
        "delivered",
        row -> delivered.add(row.decimal("delivered")));
    return delivered;
  }

  @Override
  public void endLoads() throws IOException {
    loadLock.close();
  }

  @Override
  public Ended awaitLoad(String runId) throws IOException {
    int status = Integer.parseInt(call("await " + runId));
    // runpt.sh prints only some of its loader's lines, and keeps them all in this file.
    var ofPoint = out.resolve(runId + ".stdout");
    var output = Files.exists(ofPoint) ? ofPoint : out.resolve(runId + "-run.txt");
    return new Ended(status, lines(output));
  }

  @Override
  public void startWitnesses(boolean hasTenants) throws IOException, InterruptedException {
    witnesses = new Witnesses(home, out, hasTenants && home.get("TLS_CERT").isEmpty());
    witnesses.start();
  }

  @Override
  public List<WitnessVerdict> judgeWitnesses(long deadlineMs)
      throws IOException, InterruptedException {
    return witnesses.judge(Duration.ofMillis(deadlineMs), beganEpochMs);
  }

  @Override
  public void close() {
    anyService.close();
    if (witnesses != null) {
      witnesses.close();
    }
  }

  /** Bytes that are no UTF-8 are replaced, not refused. */
  private static List<String> lines(Path file) throws IOException {
    return new String(Files.readAllBytes(file), UTF_8).lines().toList();
  }
}
