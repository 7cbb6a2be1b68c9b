package dev.queencell.proxy;

import dev.queencell.platform.process.Descriptors;

/**
 * How many connections and waiting pops fit into a proxy. Both follow from its heap, which the
 * cell's memory decides, and from its file descriptors, so that they agree with each other.
 */
final class ConnectionBudget {
  static final int CONNECTIONS_MIN = 16;

  /** As many pops as a broker lets wait, and connections beside them. */
  private static final int CONNECTIONS_MAX = 110_000;

  /** Twice what a waiting pop takes by a heap histogram: half of the heap is for other things. */
  private static final long HEAP_PER_CONNECTION_BYTES = 12 * 1024;

  /** The same with the state of a TLS session and a buffer for a record. */
  private static final long HEAP_PER_TLS_CONNECTION_BYTES = 48 * 1024;

  /** This part of the descriptors is for calls to brokers and the tenant state, and for files. */
  private static final int OUTBOUND_PARTS = 8;

  private static final int OUTBOUND_MAX = 1_024;

  private ConnectionBudget() {}

  static int ofThisProcess(boolean tls) {
    return connections(Runtime.getRuntime().maxMemory(), Descriptors.max(), tls);
  }

  static int connections(long heapBytes, long descriptors, boolean tls) {
    long byHeap = heapBytes / (tls ? HEAP_PER_TLS_CONNECTION_BYTES : HEAP_PER_CONNECTION_BYTES);
    long byDescriptors = descriptors - Math.min(OUTBOUND_MAX, descriptors / OUTBOUND_PARTS);
    return Math.clamp(Math.min(byHeap, byDescriptors), CONNECTIONS_MIN, CONNECTIONS_MAX);
  }

  /** Four of five connections may wait; the others are for the pushes that wake them. */
  static long parkedPops(int connections) {
    return connections * 4L / 5;
  }
}
