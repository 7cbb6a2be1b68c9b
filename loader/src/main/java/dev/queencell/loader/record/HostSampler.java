package dev.queencell.loader.record;

import dev.queencell.loader.measure.SteadyWindow;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.KernelFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Samples the CPU, memory and network use of the loader's whole machine once a second, because an
 * overloaded machine distorts the measurement, whatever the loader's own process uses. A long run
 * keeps fewer samples, of longer spans. A machine without {@code /proc} has none. Thread-safe.
 */
public final class HostSampler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HostSampler.class);
  static final int READINGS_MAX = 600;

  /** A snapshot of the kernel's CPU, memory and network counters, without the loopback device. */
  private record Reading(
      long nanoTime,
      long ticks,
      long idleTicks,
      long availableBytes,
      long receivedBytes,
      long sentBytes) {}

  private final Path proc;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("host-sampler").factory());
  private final List<Reading> readings = new ArrayList<>();
  private long turn;
  private long stride = 1;

  HostSampler(Path proc) {
    this.proc = proc;
  }

  public static HostSampler start() {
    var sampler = new HostSampler(Path.of("/proc"));
    Runnable sample = () -> sampler.sample(System.nanoTime());
    var _ = sampler.timer.scheduleWithFixedDelay(sample, 0, 1, TimeUnit.SECONDS);
    return sampler;
  }

  synchronized void sample(long nanoTime) {
    if (turn++ % stride != 0) {
      return;
    }
    try {
      readings.add(read(nanoTime));
    } catch (RuntimeException e) {
      LOG.debug("no sample of the host: {}", e.toString());
    }
    if (readings.size() > READINGS_MAX) {
      for (int i = readings.size() - 2; i > 0; i -= 2) {
        readings.remove(i);
      }
      stride *= 2;
    }
  }

  /** All samples, and their sum over the steady window: null where that has too few. */
  public synchronized ObjectNode report(SteadyWindow window) {
    var steady = readings.stream().filter(reading -> window.contains(reading.nanoTime())).toList();
    var report = Json.object().set("steady", steady.size() < 2 ? null : use(steady));
    var samples = report.putArray("samples");
    for (int i = 1; i < readings.size(); i++) {
      long epochMs = window.epochMs(readings.get(i).nanoTime());
      samples.add(use(readings.subList(i - 1, i + 1)).put("epochMs", epochMs));
    }
    return report;
  }

  private static ObjectNode use(List<Reading> span) {
    var first = span.getFirst();
    var last = span.getLast();
    double seconds = (last.nanoTime() - first.nanoTime()) / 1e9;
    double ticks = (double) (last.ticks() - first.ticks());
    long idleTicks = last.idleTicks() - first.idleTicks();
    long available = span.stream().mapToLong(Reading::availableBytes).min().orElseThrow();
    long received = Math.max(0, last.receivedBytes() - first.receivedBytes());
    long sent = Math.max(0, last.sentBytes() - first.sentBytes());
    return Json.object()
        .put("cpuBusyShare", ticks <= 0 ? null : Double.valueOf(1 - idleTicks / ticks))
        .put("memoryAvailableBytes", available)
        .put("receivedBytesPerSec", Math.round(received / seconds))
        .put("sentBytesPerSec", Math.round(sent / seconds));
  }

  /** The columns are those of proc(5). */
  private Reading read(long nanoTime) {
    var cpu = rows("stat", "cpu ").getFirst();
    var devices = rows("net/dev", " *+(?!lo:)[^:]+:");
    return new Reading(
        nanoTime,
        Arrays.stream(cpu, 0, 8).sum(),
        cpu[3] + cpu[4],
        rows("meminfo", "MemAvailable:").getFirst()[0] * 1024,
        devices.stream().mapToLong(device -> device[0]).sum(),
        devices.stream().mapToLong(device -> device[8]).sum());
  }

  /** The numbers of the lines that begin with a pattern. */
  private List<long[]> rows(String file, String beginning) {
    return KernelFile.lines(proc.resolve(file)).stream()
        .map(Pattern.compile(beginning + "([ 0-9]+)")::matcher)
        .filter(Matcher::lookingAt)
        .map(line -> line.group(1).strip().split(" +"))
        .map(words -> Arrays.stream(words).mapToLong(Long::parseLong).toArray())
        .toList();
  }

  @Override
  public void close() {
    timer.shutdown();
  }
}
