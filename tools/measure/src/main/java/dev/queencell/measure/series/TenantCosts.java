package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Estimates the resources that one tenant costs, from three benchmark runs: one with a single
 * tenant, one with many idle tenants, and the passing run with the most tenants. The first gives
 * the fixed cost. The second exceeds the first by the cost of its idle tenants. What the third uses
 * beyond both is the cost of its messages. A negative difference is noise and counts as zero; an
 * unknown number is NaN.
 *
 * @param idleTenants how many idle tenants the second run had
 * @param counts the tenants of the third run, by behaviour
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
   * A row of the table of resource costs per tenant.
   *
   * @param diskBytes the most in the first year
   * @param price for a month: the cell's price, shared out by CPU among the tenants that fit
   */
  record Cost(
      String of,
      double cores,
      double memoryBytes,
      double diskBytesPerDay,
      double diskBytes,
      double price) {}

  /**
   * A resource limit that a capacity test does not measure, and the number of tenants that would
   * reach it.
   */
  record Bound(String name, long tenants) {}

  /**
   * A resource's use, split into its fixed part, the part for connected tenants, and the part for
   * their messages.
   */
  private record Split(double fixed, double connected, double messages) {}

  List<Cost> rows() {
    var cpu = split(Metric.CELL_CORES::of);
    var memory = memory();
    double ofTenants = cpu.connected * counts.connected() + cpu.messages * activeEquivalents();
    double used = cpu.fixed + ofTenants * tenants() / counts.tenants();
    double perCore = plan.price() == null ? Double.NaN : plan.price() / used;
    double activeCores = cpu.connected + cpu.messages;
    var idleDisk = diskOf(0);
    var activeDisk = diskOf(setting.activePerSec());
    return List.of(
        new Cost(
            "the cell itself", cpu.fixed, memory.fixed, 0, cellDiskBytes(), cpu.fixed * perCore),
        new Cost(
            "an idle tenant",
            cpu.connected,
            memory.connected,
            idleDisk.bytesPerDay(),
            idleDisk.bytesAfterYear(),
            cpu.connected * perCore),
        new Cost(
            "an active tenant",
            activeCores,
            memory.connected + memory.messages,
            activeDisk.bytesPerDay(),
            activeDisk.bytesAfterYear(),
            activeCores * perCore));
  }

  /**
   * How many tenants fit for a year. The step that passed has shown CPU, memory and connections to
   * be enough, and those do not grow with time, so only the disk can make it fewer.
   */
  int tenants() {
    return (int) Math.min(counts.tenants(), byDisk().map(Bound::tenants).orElse(Long.MAX_VALUE));
  }

  boolean isBoundByDisk() {
    return tenants() < counts.tenants();
  }

  /** The disk that the cell and the tenants that fit take in their first year. */
  double diskBytesAfterYear() {
    return cellDiskBytes() + tenantsDiskBytes() * tenants() / counts.tenants();
  }

  /** The first bound that more tenants than the step's would reach, given CPU enough. */
  Optional<Bound> nextBound() {
    var memory = memory();
    double capBytes = full.number("capMemoryBytes");
    double tenantsBytes =
        memory.connected * counts.connected() + memory.messages * activeEquivalents();
    var byMemory =
        bound("the memory", capBytes > 0 ? capBytes - memory.fixed : Double.NaN, tenantsBytes);
    return Stream.of(byDisk(), byMemory, byConnections())
        .flatMap(Optional::stream)
        .filter(bound -> bound.tenants() > counts.tenants())
        .min(Comparator.comparingLong(Bound::tenants));
  }

  /** A producing tenant has a connection for its pushes beside the one of its consumer. */
  Optional<Bound> byConnections() {
    return bound(
        "the proxy's connections",
        known(setting.connectionsMax()),
        counts.connected() + counts.producing());
  }

  private Optional<Bound> byDisk() {
    return bound("the disk", known(setting.freeDiskBytes()) - cellDiskBytes(), tenantsDiskBytes());
  }

  private Optional<Bound> bound(String name, double available, double used) {
    return Double.isNaN(available) || !(used > 0)
        ? Optional.empty()
        : Optional.of(new Bound(name, (long) Math.max(0, available / used * counts.tenants())));
  }

  private static double known(Long bound) {
    return bound == null ? Double.NaN : bound;
  }

  private double cellDiskBytes() {
    return disk().fixed + Objects.requireNonNullElse(setting.reservedDiskBytes(), 0L);
  }

  private double tenantsDiskBytes() {
    return diskOf(0).bytesAfterYear() * counts.idle()
        + diskOf(setting.activePerSec()).bytesAfterYear() * counts.active()
        + diskOf(setting.limitPerSec()).bytesAfterYear() * counts.limit();
  }

  /** The disk of a connected tenant that sends at this rate. */
  TenantDisk diskOf(double messagesPerSec) {
    var disk = disk();
    double sentSeconds = plan.seconds() + plan.warmupSeconds() / 2.0;
    double bytesPerSec = disk.messages / sentSeconds * messagesPerSec / setting.activePerSec();
    return new TenantDisk(
        setting, disk.connected, messagesPerSec > 0, bytesPerSec * TenantDisk.DAY_SECONDS);
  }

  private Split memory() {
    return split(point -> point.number("memoryBytes"));
  }

  private Split disk() {
    return split(point -> point.number("databaseBytesMax"));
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
