package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * What a tenant costs, from three points: the cell with one tenant, the same with many idle
 * tenants, and the highest step that passed. The first is the fixed cost. The second exceeds the
 * first by the cost of its idle tenants. What the third uses beyond both is the cost of its
 * messages. A difference below zero is noise and counts as zero; an unknown number is NaN.
 *
 * @param idleTenants how many idle tenants the second point had
 * @param counts of the highest step that passed
 */
record TenantCosts(
    CapacityPlan plan,
    CapacitySetting setting,
    Point alone,
    Point idle,
    int idleTenants,
    Point full,
    Mix.Counts counts) {
  /**
   * A row of the table of costs.
   *
   * @param price for a month: the cell's price, shared out by CPU at the highest step that passed
   */
  record Cost(String of, double cores, double memoryBytes, double diskBytes, double price) {}

  /** A bound other than CPU, and the number of tenants at which the mix reaches it. */
  record Bound(String name, long tenants) {}

  /** A resource's use, split into its fixed part and what each further tenant adds. */
  private record Split(double fixed, double connected, double messages) {}

  List<Cost> rows() {
    var cpu = split(Metric.CELL_CORES::of);
    var memory = split(point -> point.number("memoryBytes"));
    var disk = split(point -> point.number("databaseBytesMax"));
    double used =
        cpu.fixed + cpu.connected * counts.connected() + cpu.messages * activeEquivalents();
    double perCore = plan.price() == null ? Double.NaN : plan.price() / used;
    double activeCores = cpu.connected + cpu.messages;
    return List.of(
        new Cost("the cell itself", cpu.fixed, memory.fixed, disk.fixed, cpu.fixed * perCore),
        new Cost(
            "an idle tenant",
            cpu.connected,
            memory.connected,
            disk.connected,
            cpu.connected * perCore),
        new Cost(
            "an active tenant",
            activeCores,
            memory.connected + memory.messages,
            disk.connected + retainedBytes(disk, setting.activePerSec()),
            activeCores * perCore));
  }

  /** The first bound that more tenants of the same mix would reach, given CPU enough. */
  Optional<Bound> firstBound() {
    var disk = split(point -> point.number("databaseBytesMax"));
    double diskBytes =
        disk.connected * counts.connected()
            + retainedBytes(disk, setting.activePerSec()) * counts.active()
            + retainedBytes(disk, setting.limitPerSec()) * counts.limit();
    // A producing tenant has a connection for its pushes beside the one of its consumer.
    int connections = counts.connected() + counts.producing();
    var byDisk = bound("the free disk", setting.freeDiskBytes(), diskBytes);
    var byConnections = bound("the proxy's connections", setting.connectionsMax(), connections);
    return Stream.concat(byDisk.stream(), byConnections.stream())
        .min(Comparator.comparingLong(Bound::tenants));
  }

  private Optional<Bound> bound(String name, Long available, double used) {
    return available == null || !(used > 0)
        ? Optional.empty()
        : Optional.of(new Bound(name, (long) (available / used * counts.tenants())));
  }

  /** What a tenant stores that keeps its messages as long as its plan allows; a month at most. */
  private double retainedBytes(Split disk, double messagesPerSec) {
    double sentSeconds = plan.seconds() + plan.warmupSeconds() / 2.0;
    double bytesPerSec = disk.messages / sentSeconds * messagesPerSec / setting.activePerSec();
    long monthSeconds = 30L * 86_400;
    long keptSeconds =
        setting.retentionSeconds() == null
            ? monthSeconds
            : Math.min(monthSeconds, setting.retentionSeconds());
    double bytes = bytesPerSec * keptSeconds;
    return setting.retainedBytesMax() == null ? bytes : Math.min(bytes, setting.retainedBytesMax());
  }

  private Split split(ToDoubleFunction<Point> use) {
    double fixed = use.applyAsDouble(alone);
    double connected = Math.max(0, use.applyAsDouble(idle) - fixed) / idleTenants;
    double ofMessages = use.applyAsDouble(full) - fixed - connected * counts.connected();
    return new Split(fixed, connected, Math.max(0, ofMessages) / activeEquivalents());
  }

  /** How many active tenants would send what all tenants of the step sent. */
  private double activeEquivalents() {
    return setting.offeredPerSec(counts) / setting.activePerSec();
  }
}
