package dev.queencell.cell.plan;

import static dev.queencell.cell.plan.Budget.MIB;

import java.util.List;

/**
 * The memory sizes and flags of one service's JVM: hard limits for heap, direct memory and code
 * cache, plus an estimate of the memory that no flag limits.
 *
 * @param name broker, proxy or state
 * @param heapBytes {@code -Xmx}
 * @param directBytes {@code -XX:MaxDirectMemorySize}
 * @param codeCacheBytes {@code -XX:ReservedCodeCacheSize}
 * @param processors {@code -XX:ActiveProcessorCount}
 */
record JvmPlan(String name, long heapBytes, long directBytes, long codeCacheBytes, int processors) {
  /**
   * Class metadata, thread stacks and the virtual machine's own structures. An estimate for
   * services of this size; a share of the heap covers the collector's tables.
   */
  private static final long UNBOUNDED_BYTES = 44 * MIB;

  private static final double COLLECTOR_SHARE = 0.03;

  /** Up to here one thread collects in a few milliseconds and needs no barriers. */
  private static final long SERIAL_HEAP_MAX = 512 * MIB;

  /**
   * The same for a broker, whose unloaded tenants fill the old generation. A full collection stops
   * all tenants for about 3 ms for each MiB that lives.
   */
  private static final long SERIAL_BROKER_HEAP_MAX = 160 * MIB;

  /** The largest young generation that one thread collects within about 50 ms. */
  private static final long FIXED_YOUNG_BYTES_MAX = 160 * MIB;

  private static final int COLLECTOR_THREADS_MAX = 8;

  private static final int LEAN_COMPILER_PROCESSORS_MAX = 3;

  /** The smallest container that gives a broker the heap of the smallest cell. */
  private static final long ALONE_BYTES_MIN = 320 * MIB;

  /** The rest of a container is for mapped files, socket buffers and probes. */
  private static final double ALONE_SHARE = 0.8;

  /**
   * BoringSSL's memory at the proxy's limit of connections, as a share of its heap: 44 KiB for each
   * connection, of which {@code ProxyHeapPlan} allows one per 48 KiB of heap.
   */
  private static final double NATIVE_TLS_SHARE = 44 / 48.0;

  /** A service that has the host, a container, to itself. */
  static JvmPlan alone(String name, Budget.Host host, boolean hasNativeTls) {
    if (!List.of("broker", "proxy", "state").contains(name)) {
      throw new IllegalArgumentException(
          "no JVM '%s'; it takes one of broker, proxy, state".formatted(name));
    }
    if (host.memoryBytes() < ALONE_BYTES_MIN) {
      throw new IllegalArgumentException(
          "%s may use %d MiB here; it needs a memory limit of %d MiB or more"
              .formatted(name, host.memoryBytes() / MIB, ALONE_BYTES_MIN / MIB));
    }
    var budget = new Budget(host.cpus(), host.memoryBytes(), true, true);
    long direct = budget.share(0.06, 32 * MIB, 256 * MIB);
    long code = budget.share(0.06, 40 * MIB, 128 * MIB);
    double rest = (double) budget.share(ALONE_SHARE, 0, 16 * Budget.GIB);
    double perHeapByte = 1 + COLLECTOR_SHARE + (hasNativeTls ? NATIVE_TLS_SHARE : 0);
    long heap = (long) ((rest - direct - code - UNBOUNDED_BYTES) / perHeapByte);
    return new JvmPlan(name, heap / MIB * MIB, direct, code, host.cpus());
  }

  static JvmPlan broker(Budget budget) {
    return new JvmPlan(
        "broker",
        budget.growing(128 * MIB, 0.22, 16 * Budget.GIB),
        budget.growing(32 * MIB, 0.01, 256 * MIB),
        budget.growing(40 * MIB, 0.01, 128 * MIB),
        budget.processors());
  }

  static JvmPlan proxy(Budget budget) {
    return new JvmPlan(
        "proxy",
        budget.growing(64 * MIB, 0.085, 2 * Budget.GIB),
        budget.growing(16 * MIB, 0.01, 256 * MIB),
        budget.growing(32 * MIB, 0.01, 96 * MIB),
        budget.processors());
  }

  static JvmPlan state(Budget budget) {
    return new JvmPlan(
        "state", budget.growing(48 * MIB, 0.01, 256 * MIB), 8 * MIB, 24 * MIB, budget.processors());
  }

  /** The most that this process should come to hold. */
  long ceilingBytes() {
    return heapBytes
        + directBytes
        + codeCacheBytes
        + UNBOUNDED_BYTES
        + (long) (heapBytes * COLLECTOR_SHARE);
  }

  /** What a proxy with TLS may hold beyond {@link #ceilingBytes}. */
  long nativeTlsBytes() {
    return (long) (heapBytes * NATIVE_TLS_SHARE);
  }

  boolean isSerial() {
    return name.equals("broker")
        ? heapBytes <= SERIAL_BROKER_HEAP_MAX
        : processors <= 1 || heapBytes <= SERIAL_HEAP_MAX;
  }

  /** The flags, each as one argument of {@code java}. */
  List<Setting> flags() {
    var flags = new Settings();
    flags.add("-Xmx", mib(heapBytes), "the heap's ceiling: " + name + "'s part of the memory");
    addGenerations(flags);
    flags.add(
        "-XX:MaxDirectMemorySize=",
        mib(directBytes),
        "network and compression buffers; without a limit it would equal the heap");
    flags.add(
        "-XX:ReservedCodeCacheSize=",
        mib(codeCacheBytes),
        "enough for a service of this size; the default of 240 MiB would count against the cap");
    flags.add("-Xss", "512k", "no deep recursion here; requests run on virtual threads");
    flags.add(
        "-XX:ActiveProcessorCount=",
        processors,
        "the cell's CPUs, not the machine's: sizes every pool of the JVM and of libraries");
    addCollector(flags);
    if (name.equals("state")) {
      flags.add(
          "-XX:TieredStopAtLevel=1",
          "rarely called: saves the CPU and memory of the optimising compiler");
    } else if (processors <= LEAN_COMPILER_PROCESSORS_MAX) {
      addLeanCompiler(flags);
      addLateCompiler(flags);
      if (name.equals("proxy")) {
        addCompilingOnce(flags);
      }
    }
    flags.add(
        "-XX:+UseCompactObjectHeaders",
        "8 bytes less per object; millions of partitions are millions of objects");
    if (!name.equals("state")) {
      flags.add(
          "-XX:+UseTransparentHugePages",
          "fewer misses of the address cache (TLB), which are costly in a virtual machine");
      flags.add("-Xlog:pagesize=", "off", "no warning where Linux has no huge pages");
    }
    flags.add(
        "-XX:+ExitOnOutOfMemoryError",
        "a service that ran out of memory is restarted, not kept half alive");
    flags.add("-XX:-UsePerfData", "its mapped file can make a GC pause wait for the disk");
    return flags.toList();
  }

  /**
   * Each young collection of a proxy copies all waiting pops, so it should come seldom. A broker's
   * young generation is fixed: the serial collector would leave the old one too small for a full
   * ledger, and G1 would keep the young one small, and load a single CPU with frequent collections.
   * The heap starts with room beside it, or G1 would mark the old generation after every second
   * collection.
   */
  private void addGenerations(Settings flags) {
    boolean needsYoung = name.equals("proxy") && isSerial();
    boolean hasFixedYoung = name.equals("broker") && (isSerial() || processors <= 1);
    flags.add(
        "-Xms",
        mib(
            Math.min(
                heapBytes, Math.max(heapBytes / (needsYoung || hasFixedYoung ? 2 : 4), 32 * MIB))),
        "below the ceiling, so that an idle cell stays small, but needs no growing at once");
    if (needsYoung) {
      flags.add(
          "-XX:NewSize=", mib(heapBytes / 4), "most long polls end before a garbage collection");
    } else if (hasFixedYoung) {
      long youngBytes = Math.min(heapBytes / 6, FIXED_YOUNG_BYTES_MAX);
      flags.add(
          "-Xmn", mib(youngBytes), "the old generation holds the whole memory budget for queues");
    }
  }

  /**
   * With its defaults the optimising compiler takes most of a CPU for a minute after each start.
   */
  private static void addLeanCompiler(Settings flags) {
    flags.add(
        "-XX:MaxInlineLevel=", "6", "few CPUs: small units compile in a fraction of the time");
    flags.add("-XX:FreqInlineSize=", "80", "few CPUs: long methods are called, not inlined");
    flags.add("-XX:InlineSmallCode=", "500", "few CPUs: compiled methods are not compiled again");
    flags.add("-XX:LoopOptsCount=", "5", "few CPUs: fewer passes over each loop");
    flags.add("-XX:LoopUnrollLimit=", "0", "few CPUs: the loops here are too short to unroll");
  }

  private static void addLateCompiler(Settings flags) {
    var later = "few CPUs: spreads the compiler's work over the first minute of a light load";
    flags.add("-XX:Tier4InvocationThreshold=", "15000", later);
    flags.add("-XX:Tier4MinInvocationThreshold=", "2000", later);
    flags.add("-XX:Tier4CompileThreshold=", "60000", later);
    flags.add("-XX:Tier4BackEdgeThreshold=", "400000", later);
    flags.add("-XX:+UnlockDiagnosticVMOptions", "allows the next flag");
    flags.add(
        "-XX:-AOTReplayTraining",
        "few CPUs: the AOT cache's profiles would trigger all compilations at once after a"
            + " restart");
  }

  /** Keeps the code that the proxy's warm-up has compiled, whichever branches the tenants take. */
  private static void addCompilingOnce(Settings flags) {
    var once = "few CPUs: a branch that the warm-up has not taken discards no compiled code";
    flags.add("-XX:PerMethodTrapLimit=", "0", once);
    flags.add("-XX:PerBytecodeTrapLimit=", "0", once);
  }

  private void addCollector(Settings flags) {
    if (isSerial()) {
      flags.add(
          "-XX:+UseSerialGC",
          processors <= 1
              ? "one CPU: parallel collection would only spend the quota faster"
              : "a small heap: one thread collects it in milliseconds, without barriers");
      flags.add(
          "-XX:SweeperThreshold=",
          "75",
          "by default new compiled code starts a full collection, in the first minute of load");
      return;
    }
    int threads = Math.min(processors, COLLECTOR_THREADS_MAX);
    flags.add("-XX:+UseG1GC", "the heap is too large for the pause of a full collection");
    flags.add(
        "-XX:ParallelGCThreads=",
        threads,
        "more GC threads than CPUs would use up the CPU quota and throttle the whole cell");
    flags.add(
        "-XX:ConcGCThreads=",
        Math.max(1, threads / 4),
        "marking runs beside the service: a quarter of the CPUs at most");
    flags.add("-XX:MaxGCPauseMillis=", "50", "well below the latency that a client notices");
  }

  private static String mib(long bytes) {
    return bytes / MIB + "m";
  }
}
