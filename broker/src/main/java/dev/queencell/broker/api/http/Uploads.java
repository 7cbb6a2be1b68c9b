package dev.queencell.broker.api.http;

import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Housekeeping;
import io.javalin.http.Context;
import java.io.FilterInputStream;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Tracks the request bodies that are being uploaded, and disconnects clients whose upload has
 * stalled or is very slow. It does so only while another request waits for the memory that such
 * uploads have reserved. Thread-safe.
 */
final class Uploads {
  private static final long CHECK_INTERVAL_MS = 3_000;

  /** The least progress between two checks; a bad mobile network transfers this in a second. */
  private static final long BYTES_MIN = 16 * 1024;

  private final BooleanSupplier hasWaiters;
  private final Set<Upload> underWay = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean watched = new AtomicBoolean();

  Uploads(BooleanSupplier hasWaiters) {
    this.hasWaiters = hasWaiters;
  }

  /** Opens and tracks the body of a request; its only reader closes it. */
  Upload open(Context ctx) throws IOException {
    var upload = new Upload(ctx);
    underWay.add(upload);
    return upload;
  }

  /** Starts checking the uploads, because a request is about to wait for a share. */
  void awaited() {
    if (watched.compareAndSet(false, true)) {
      Thread.ofVirtual().name("uploads").start(this::watch);
    }
  }

  private void watch() {
    try {
      do {
        Thread.sleep(CHECK_INTERVAL_MS);
        Housekeeping.runRound("check uploads", () -> underWay.forEach(Upload::checkProgress));
      } while (hasWaiters.getAsBoolean());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    underWay.forEach(Upload::forget);
    watched.set(false);
    if (hasWaiters.getAsBoolean()) {
      awaited();
    }
  }

  final class Upload extends FilterInputStream {
    private static final long NEVER = -1;

    private final Context ctx;
    private final AtomicLong bytes = new AtomicLong();

    /** The bytes read at the last check. Only one checking thread at a time uses it. */
    private volatile long bytesSeen = NEVER;

    private Upload(Context ctx) throws IOException {
      super(ctx.req().getInputStream());
      this.ctx = ctx;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      int count = super.read(into, offset, length);
      bytes.addAndGet(Math.max(0, count));
      return count;
    }

    private void checkProgress() {
      long now = bytes.get();
      if (bytesSeen != NEVER && now - bytesSeen < BYTES_MIN) {
        HttpServer.cut(ctx);
      }
      bytesSeen = now;
    }

    private void forget() {
      bytesSeen = NEVER;
    }

    /** Leaves the stream itself to the server. */
    @Override
    public void close() {
      underWay.remove(this);
    }
  }
}
