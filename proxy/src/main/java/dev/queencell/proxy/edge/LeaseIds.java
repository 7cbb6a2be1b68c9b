package dev.queencell.proxy.edge;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.UUID;

/**
 * Generates the ids of leases, a consumer's exclusive, timed claims on the messages that it pops,
 * and the ids by which a broker detects a retried push. Every attempt of a pop sends the same id,
 * so the broker can release a lease whose response was lost. The ids are cheap and unique among all
 * proxies. They are random, since sequential ids would reveal to a tenant how much the others pop.
 * Thread-safe.
 */
final class LeaseIds {
  private static final int DRAWN_AT_ONCE = 256;

  private static final SecureRandom RANDOM = new SecureRandom();
  private static final long PROCESS = RANDOM.nextLong();
  private static final ByteBuffer DRAWN = ByteBuffer.allocate(DRAWN_AT_ONCE * Long.BYTES).limit(0);

  private LeaseIds() {}

  static String next() {
    return new UUID(PROCESS, draw()).toString();
  }

  /** A name for a push. Brokers take the time of a spooled message's id from its first 48 bits. */
  static String nextWithTime() {
    return new UUID(System.currentTimeMillis() << 16, draw()).toString();
  }

  private static synchronized long draw() {
    if (!DRAWN.hasRemaining()) {
      RANDOM.nextBytes(DRAWN.array());
      DRAWN.clear();
    }
    return DRAWN.getLong();
  }
}
