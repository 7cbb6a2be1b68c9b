package dev.queencell.proxy.directory;

import dev.queencell.http.Interrupts;
import dev.queencell.http.Json;
import dev.queencell.http.token.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.util.RawValue;

/**
 * What the directory knows, on disk, so that a proxy which is restarted while the tenant state is
 * away knows its tenants, and those that are stopped stay stopped. It holds hashes of keys and
 * never keys. Since it also holds the cells' credentials, it is sealed (AES-GCM) under the edge
 * token, which also makes a file that somebody changed worthless.
 *
 * <p>It is written as soon as the feed changed something or a cluster or key was learnt: whoever
 * was let in may expect to be let in by the next process. A mere confirmation is written less
 * often, and nothing is written where nothing happens. Requests never wait for it.
 *
 * <p>Nothing of it is trusted: while the tenant state answers, everything is asked again.
 *
 * <p>Thread-safe.
 */
public final class Snapshot implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Snapshot.class);
  private static final String FILE = "directory.snapshot";

  /** Longest delay of a write when an entry was only confirmed, which renews its grace. */
  private static final long CONFIRMED_MS = 10_000;

  /** Shortest pause between two writes, however much changes. */
  private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(200);

  /** A pause also lasts so many times as long as the write, which bounds the cost of writing. */
  private static final long PAUSE_WRITES = 9;

  private static final long NOTHING_DUE = Long.MAX_VALUE;

  private static final int ENTRIES_MAX = 50_000;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final long BYTES_MAX = 256L * 1024 * 1024;

  private final Path file;
  private final SecretKeySpec seal;
  private final Directory directory;
  private final SecureRandom random = new SecureRandom();
  private final Thread thread;
  private final long startNs = System.nanoTime();

  /** When to write, by this object's own clock; guarded by the monitor. */
  private long dueNs = NOTHING_DUE;

  private boolean closing;

  /** Has the directory know what an earlier process knew, and writes from now on. */
  public Snapshot(Path folder, String edgeToken, Directory directory) {
    this.file = folder.resolve(FILE);
    this.seal = new SecretKeySpec(Sha256.of("queencell directory snapshot\n" + edgeToken), "AES");
    this.directory = directory;
    restore();
    directory.listen(isNews -> writeIn(isNews ? 0 : CONFIRMED_MS));
    this.thread = Thread.ofVirtual().name("snapshot").start(this::run);
  }

  /** Something changed: what is on disk is no longer true. */
  public void touch() {
    writeIn(0);
  }

  private synchronized void writeIn(long ms) {
    long wantedNs = sinceStartNs() + TimeUnit.MILLISECONDS.toNanos(ms);
    if (wantedNs < dueNs) {
      dueNs = wantedNs;
      notifyAll();
    }
  }

  private long sinceStartNs() {
    return System.nanoTime() - startNs;
  }

  @Override
  public void close() {
    synchronized (this) {
      closing = true;
      notifyAll();
    }
    Interrupts.await(() -> thread.join(Duration.ofSeconds(2)));
  }

  private void run() {
    try {
      long earliestNs = 0;
      boolean last = false;
      while (!last) {
        last = await(earliestNs);
        long beganNs = sinceStartNs();
        write();
        long endedNs = sinceStartNs();
        earliestNs = endedNs + Math.max(PAUSE_NS, PAUSE_WRITES * (endedNs - beganNs));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until a write is due and the pause is over; true when the write is the last one. */
  private synchronized boolean await(long earliestNs) throws InterruptedException {
    while (!closing && Math.max(dueNs, earliestNs) > sinceStartNs()) {
      TimeUnit.NANOSECONDS.timedWait(this, Math.max(dueNs, earliestNs) - sinceStartNs());
    }
    dueNs = NOTHING_DUE;
    return closing;
  }

  private void write() {
    var document = Json.object().put("written_ms", System.currentTimeMillis());
    var clusters = document.putArray("clusters");
    var known = Stream.concat(directory.bySlug.known(), directory.byId.known());
    for (var cluster : known.limit(ENTRIES_MAX).toList()) {
      var view = new RawValue(cluster.value().json());
      clusters.addObject().put("age_ms", cluster.ageMs()).putRawValue("view", view);
    }
    var keys = document.putArray("keys");
    for (var key : directory.keys.known().limit(ENTRIES_MAX).toList()) {
      var entry = keys.addObject().put("hash", key.key());
      entry.put("age_ms", key.ageMs()).set("view", key.value().json());
    }
    try {
      replace(sealed(Json.bytes(document)));
    } catch (IOException | GeneralSecurityException e) {
      LOG.warn("what is known of the tenants can't be kept on disk: {}", e.toString());
    }
  }

  private void replace(byte[] bytes) throws IOException {
    var next = Path.of(file + ".next");
    Files.write(next, bytes);
    try (var channel = FileChannel.open(next, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private void restore() {
    try {
      if (Files.size(file) > BYTES_MAX) {
        throw new IOException("it is too large");
      }
      var document = Json.mapper().readTree(opened(Files.readAllBytes(file)));
      long sinceMs = System.currentTimeMillis() - document.path("written_ms").asLong();
      for (var entry : document.path("clusters")) {
        var cluster = ClusterView.of(entry.path("view"));
        long ageMs = sinceMs + entry.path("age_ms").asLong();
        directory.bySlug.restore(cluster.slug(), cluster, ageMs);
        directory.byId.restore(cluster.id(), cluster, ageMs);
      }
      for (var entry : document.path("keys")) {
        directory.keys.restore(
            entry.path("hash").asString(""),
            KeyView.of(entry.path("view")),
            sinceMs + entry.path("age_ms").asLong());
      }
    } catch (NoSuchFileException e) {
      LOG.debug("nothing is known from before");
    } catch (IOException | GeneralSecurityException | JacksonException e) {
      LOG.warn("what was known of the tenants can't be read: {}", e.toString());
    }
  }

  private byte[] sealed(byte[] plain) throws GeneralSecurityException {
    var nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    var cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(Cipher.ENCRYPT_MODE, seal, new GCMParameterSpec(TAG_BITS, nonce));
    var text = cipher.doFinal(plain);
    return ByteBuffer.allocate(NONCE_BYTES + text.length).put(nonce).put(text).array();
  }

  private byte[] opened(byte[] all) throws GeneralSecurityException {
    if (all.length < NONCE_BYTES) {
      throw new GeneralSecurityException("it is cut off");
    }
    var cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(Cipher.DECRYPT_MODE, seal, new GCMParameterSpec(TAG_BITS, all, 0, NONCE_BYTES));
    return cipher.doFinal(all, NONCE_BYTES, all.length - NONCE_BYTES);
  }
}
