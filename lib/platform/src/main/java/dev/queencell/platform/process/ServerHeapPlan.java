package dev.queencell.platform.process;

/**
 * Computes how many connections and concurrent requests an HTTP server can hold, from its heap size
 * and its limit on file descriptors. The tenant-state service has no other heap budget. In a
 * broker, connections have no reserved share, and use the heap that its other memory limits leave
 * free.
 */
public record ServerHeapPlan(long heapBytes) {
  public static final ServerHeapPlan OWN = new ServerHeapPlan(Runtime.getRuntime().maxMemory());

  public static final int CONNECTIONS_MIN = 16;

  /** As many pops as a broker lets wait, and connections beside them. */
  private static final int CONNECTIONS_MAX = 110_000;

  /** A request under way with its buffers and its stack: an estimate from a heap histogram. */
  private static final long CONNECTION_BYTES = 32 * 1024;

  /** The same with two buffers of a TLS record each. */
  private static final long TLS_CONNECTION_BYTES = 64 * 1024;

  /** A request over a link, without its body; a parked pop takes 800 bytes. */
  private static final long LINKED_REQUEST_BYTES = 4 * 1024;

  /** As many pops as a broker lets wait, plus the pushes that wake them. */
  private static final int LINKED_REQUESTS_MAX = 120_000;

  private static final long SMALL_HEAP_BYTES = 512L << 20;

  /** An eighth of the descriptors, and at most so many, stay free for files and the database. */
  private static final int SPARE_DESCRIPTORS_MAX = 256;

  /** The same for a server that also calls other services. */
  private static final int EDGE_SPARE_DESCRIPTORS_MAX = 1_024;

  public int connectionsMax(boolean tls) {
    long fitting = heapBytes / (tls ? TLS_CONNECTION_BYTES : CONNECTION_BYTES);
    return openable(fitting, SPARE_DESCRIPTORS_MAX);
  }

  /** How many of the connections that fit its heap a proxy can open. */
  public static int edgeConnections(long fitting) {
    return openable(fitting, EDGE_SPARE_DESCRIPTORS_MAX);
  }

  /** The file descriptors that a proxy leaves to its clients' connections. */
  public static long edgeDescriptors() {
    return freeDescriptors(EDGE_SPARE_DESCRIPTORS_MAX);
  }

  private static int openable(long fitting, int spareMax) {
    return Math.clamp(
        Math.min(fitting, freeDescriptors(spareMax)), CONNECTIONS_MIN, CONNECTIONS_MAX);
  }

  private static long freeDescriptors(int spareMax) {
    long descriptors = Descriptors.max();
    return descriptors - Math.min(spareMax, descriptors / 8);
  }

  /** The requests that may be under way over links, together with those over HTTP. */
  public long requestsMax() {
    return Math.min(LINKED_REQUESTS_MAX, heapBytes / LINKED_REQUEST_BYTES);
  }

  /** Whether the heap is too small for large buffers on thousands of connections. */
  public boolean isSmall() {
    return heapBytes < SMALL_HEAP_BYTES;
  }

  /** One line for the log of a start, for a service that has no other budget. */
  public String describe() {
    int connections = connectionsMax(false);
    return "heap plan in MiB: heap %d; connections %d, for at most %d of them"
        .formatted(heapBytes >> 20, (connections * CONNECTION_BYTES) >> 20, connections);
  }
}
