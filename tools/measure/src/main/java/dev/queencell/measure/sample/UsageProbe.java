package dev.queencell.measure.sample;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.platform.process.ProcFs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Samples the resource use of each service, the whole queue installation (cell), the load
 * generator, this sampler and the whole machine since the last sample. A service is measured by its
 * control group if it has one, else by its process tree; the whole cell by its group, else as the
 * sum of its services.
 */
final class UsageProbe implements Sampling.Probe {
  private static final String POSTGRES = "pg";

  private final SampledCell cell;
  private final Path loaderPidFile;
  private final long ownPid;
  private final Set<Long> sessionPids;
  private final CsvFile.Writer out;
  private final Map<String, UnitMeter> meters = new HashMap<>();
  private final UnitMeter sum = new UnitMeter(SampledCell.SLICE);

  /** The set of the sampler's sessions changes while the probe runs. */
  UsageProbe(
      SampledCell cell, Path loaderPidFile, long ownPid, Set<Long> sessions, CsvFile.Writer out) {
    this.cell = cell;
    this.loaderPidFile = loaderPidFile;
    this.ownPid = ownPid;
    this.sessionPids = sessions;
    this.out = out;
  }

  @Override
  public void sample(Clock.Instant now) throws IOException {
    var processes = ProcFs.read(cell.proc());
    var units = cell.home().units().stream().map(unit -> unit(unit, processes)).toList();
    var read = new ArrayList<>(units);
    read.addFirst(slice(units));
    SampledCell.pidIn(loaderPidFile).ifPresent(pid -> read.add(tree("loader", pid, processes)));
    read.add(tree("sampler", ownPid, processes));
    samplerSessions(processes).ifPresent(read::add);
    var machine = meter("machine");
    machine.readCpu("proc", "boot", ProcFs.machineMicros(cell.proc()));
    read.add(machine);
    for (var line : read.stream().map(meter -> meter.takeLine(now)).toList()) {
      out.row(line);
    }
  }

  @Override
  public void close() throws IOException {
    out.close();
  }

  private UnitMeter meter(String unit) {
    return meters.computeIfAbsent(unit, UnitMeter::new);
  }

  private UnitMeter tree(String unit, long pid, ProcFs processes) {
    meter(unit).readTree(pid, processes);
    return meter(unit);
  }

  private UnitMeter slice(List<UnitMeter> units) {
    var group = meter(SampledCell.SLICE);
    if (group.readGroup(cell.groupUsage(SampledCell.SLICE), cell.groups().version())) {
      return group;
    }
    sum.readSum(units);
    return sum;
  }

  private UnitMeter unit(String unit, ProcFs processes) {
    var meter = meter(unit);
    var usage = cell.groupUsage(unit);
    var pids = cell.groupProcesses(unit);
    if (!meter.readGroup(usage, cell.groups().version())) {
      // Where cpu and cpuacct of version 1 are apart, systemd makes no group that counts CPU.
      var service = cell.pid(unit).or(() -> processes.oldest(pids));
      service.ifPresent(pid -> meter.readTree(pid, processes));
      return meter;
    }
    // {@code /proc} supplies the IO bytes that the group does not count.
    if (cell.groups().version() == 1 || usage.ioWriteBytes().isEmpty()) {
      meter.readIo(pids, processes);
    }
    meter.state("processes", pids.size());
    // The pid file names the service; its group also holds what supervises it, and that alone while
    // there is no service. Under systemd there is neither a pid file nor a supervisor in the group.
    var service = cell.home().runsUnderSystemd() ? processes.oldest(pids) : cell.pid(unit);
    service.filter(processes::has).map(processes::generation).ifPresent(meter::servedBy);
    return meter;
  }

  /** The cost of sampling inside the cell's own PostgreSQL; nothing for an external server. */
  private Optional<UnitMeter> samplerSessions(ProcFs processes) {
    List<Long> server =
        cell.group(POSTGRES).isEmpty()
            ? cell.pid(POSTGRES).map(processes::tree).orElse(List.of())
            : cell.groupProcesses(POSTGRES);
    var pids = server.stream().filter(sessionPids::contains).filter(processes::has).toList();
    if (pids.isEmpty() || cell.home().isExternal(POSTGRES)) {
      return Optional.empty();
    }
    // Another session's counter starts from 0.
    var generation = pids.stream().sorted().map(processes::generation).toList().toString();
    var meter = meter("samplerSessions");
    meter.readCpu("proc", generation, processes.cpuMicros(pids));
    meter.state("processes", pids.size());
    return Optional.of(meter);
  }
}
