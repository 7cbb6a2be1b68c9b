package dev.queencell.proxy.directory;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Persists the proxy's cache of clusters (tenants' sets of queues) and API keys, so that a proxy
 * that restarts while the tenant-state service is unavailable still serves its tenants, and still
 * refuses the suspended ones. The file holds hashes of keys, never keys. Since it also holds the
 * brokers' credentials and SQS secrets, it is an encrypted {@link SealedLog}.
 *
 * <p>A start normally reads only the position in the service's feed of changes, and the changes
 * from there on keep the file up to date. The entries are then read only if the service fails
 * before the cache is loaded.
 *
 * <p>A write appends the changed clusters and keys, and then a record of the feed's position, of
 * the number of proxies, and of when all entries were last known to be valid. The file is rewritten
 * when it has doubled, or when a process could not resume from it. Writes run in the background.
 *
 * <p>Thread-safe.
 */
public final class Snapshot implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Snapshot.class);
  private static final String FILE = "directory.snapshot";

  /** Shortest pause between two writes, however much changes. */
  private static final long PAUSE_MS = 200;

  private static final int RECORD_NAMES_MAX = 500;

  /** A small file may grow by so much before it is written anew. */
  private static final long SLACK_BYTES = 256 * 1024;

  private final SealedLog log;
  private final Directory directory;
  private final Thread thread;

  /** The stamp of the entries that an earlier process has written. */
  private final Freshness.Stamp inherited;

  /** Whether the file has entries that the directory may lack. Changed under the log's monitor. */
  private volatile boolean isUnread;

  // Guarded by the monitor.
  private Names changed = new Names();
  private boolean due;
  private boolean closing;

  /** The size at which the file is written anew; 0 has the next write do that. */
  private long rewriteAtBytes;

  /** Has the directory resume the feed where an earlier process stopped, and writes from now on. */
  public Snapshot(Path folder, String edgeToken, Directory directory) {
    this.log = new SealedLog(folder.resolve(FILE), edgeToken);
    this.directory = directory;
    this.inherited = directory.freshness.stamp(Freshness.NEVER_MS);
    read(true, this::takeStanding);
    isUnread = rewriteAtBytes > 0;
    // Without a whole last record, the position is somewhere before it.
    var kept = isUnread ? new Listing() : read(false, this::takeStanding);
    if (directory.freshness.isUsable(directory.freshness.ageOfAllMs())) {
      directory.restore(kept, inherited, changed);
    } else {
      directory.position = null;
      isUnread = false;
    }
    if (directory.position == null) {
      directory.markAllStale();
      rewriteAtBytes = isUnread ? rewriteAtBytes : 0;
    }
    directory.snapshot = this;
    this.thread = Thread.ofPlatform().daemon().name("snapshot").start(this::run);
  }

  /** The feed has responded: schedules a write of its position and the time. */
  public synchronized void touch() {
    due = true;
    notifyAll();
  }

  @Override
  public void close() {
    synchronized (this) {
      closing = true;
      notifyAll();
    }
    Interrupts.await(() -> thread.join(Duration.ofSeconds(2)));
  }

  /** Records the names that the feed reports as changed, whether they are cached or not. */
  synchronized void note(Names names) {
    changed.slugs().addAll(names.slugs());
    changed.ids().addAll(names.ids());
    changed.keyHashes().addAll(names.keyHashes());
  }

  /** The directory's entry has changed. An unread file already has what is only being loaded. */
  synchronized void note(Function<Names, Set<String>> kind, String name) {
    if (!isUnread) {
      kind.apply(changed).add(name);
      touch();
    }
  }

  /** Reads the file into the directory, unless that is done or needless. */
  void recall() {
    if (isUnread) {
      synchronized (log) {
        var kept = isUnread ? read(false, _ -> {}) : null;
        // A fault in the file may hide a revocation that the feed will not repeat.
        if (isUnread) {
          directory.restore(kept, inherited, changed);
          endUnread();
        }
      }
    }
  }

  /** Across a gap in the feed the file has missed changes. */
  private void endUnread() {
    isUnread = false;
    rewriteAtBytes = directory.freshness.isCurrent(inherited) ? rewriteAtBytes : 0;
  }

  private void run() {
    try (log) {
      while (awaitDue()) {
        synchronized (log) {
          Housekeeping.runRound("write the tenant directory's snapshot", this::write);
        }
        pause();
      }
    } catch (IOException e) {
      LOG.warn("can't close the tenant directory's snapshot: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** False when everything is written and the process stops. */
  private synchronized boolean awaitDue() throws InterruptedException {
    while (!due && !closing) {
      wait();
    }
    boolean writes = due;
    due = false;
    return writes;
  }

  private synchronized void pause() throws InterruptedException {
    long endNs = System.nanoTime() + Duration.ofMillis(PAUSE_MS).toNanos();
    while (!closing && endNs - System.nanoTime() > 0) {
      wait(Math.max(1, Duration.ofNanos(endNs - System.nanoTime()).toMillis()));
    }
  }

  private synchronized Names takeChanged() {
    var taken = changed;
    changed = new Names();
    return taken;
  }

  private void write() {
    // Before the entries are read, so that they are at least as new as this record says.
    var standing = standing();
    if (isUnread && directory.isLoaded) {
      endUnread();
    }
    var names = takeChanged();
    try {
      if (rewriteAtBytes > 0) {
        log.resume();
      }
      boolean anew = rewriteAtBytes == 0 || (!isUnread && log.sizeBytes() > rewriteAtBytes);
      if (anew) {
        log.begin();
        names = new Names(directory.bySlug.names(), directory.byId.names(), directory.keys.names());
      }
      append(names);
      if (anew) {
        rewriteAtBytes = 2 * log.sizeBytes() + SLACK_BYTES;
      }
      log.append(Json.bytes(standing.put("rewrite_at_bytes", rewriteAtBytes)));
      if (anew || names.size() > 0) {
        log.force();
      }
    } catch (IOException | GeneralSecurityException | RuntimeException | Error e) {
      rewriteAtBytes = 0;
      isUnread = false;
      LOG.warn("can't write the tenant directory's snapshot: {}", e.toString());
    }
  }

  private ObjectNode standing() {
    long trueAtMs = System.currentTimeMillis() - directory.freshness.ageOfAllMs();
    var standing = Json.object().put("true_at_ms", trueAtMs).put("proxies", directory.proxies);
    var position = directory.position;
    return position == null || directory.freshness.isRenewing()
        ? standing
        : standing.put("epoch", position.epoch()).put("next", position.next());
  }

  private void append(Names names) throws IOException, GeneralSecurityException {
    // Removals come first: a slug that is gone may have a new cluster by now.
    appendGone("gone_ids", names.ids(), directory.byId);
    appendGone("gone_slugs", names.slugs(), directory.bySlug);
    appendGone("gone_keys", names.keyHashes(), directory.keys);
    var clusters = new ArrayList<ClusterView>();
    names.ids().stream().map(directory.byId::held).filter(Objects::nonNull).forEach(clusters::add);
    names.slugs().stream()
        .map(directory.bySlug::held)
        .filter(one -> one != null && !(names.ids().contains(one.id()) && isHeldById(one)))
        .forEach(clusters::add);
    for (var some : windows(clusters)) {
      var listing = new Listing();
      some.forEach(listing::add);
      log.append(Json.bytes(listing.json()));
    }
    for (var hashes : windows(names.keyHashes())) {
      var listing = new Listing();
      hashes.forEach(hash -> listing.keys().computeIfAbsent(hash, directory.keys::held));
      log.append(Json.bytes(listing.json()));
    }
  }

  private boolean isHeldById(ClusterView cluster) {
    return cluster.equals(directory.byId.held(cluster.id()));
  }

  private void appendGone(String field, Collection<String> names, Replica<?> replica)
      throws IOException, GeneralSecurityException {
    for (var gone : windows(names.stream().filter(name -> replica.held(name) == null).toList())) {
      log.append(Json.bytes(Json.object().putPOJO(field, gone)));
    }
  }

  private static <T> List<List<T>> windows(Collection<T> all) {
    return all.stream().gather(Gatherers.windowFixed(RECORD_NAMES_MAX)).toList();
  }

  /** The entries of the records up to the first fault, which has the file written anew. */
  private Listing read(boolean lastOnly, Consumer<JsonNode> eachRecord) {
    var kept = new Listing();
    try {
      log.read(lastOnly, record -> eachRecord.accept(replay(Json.mapper().readTree(record), kept)));
    } catch (NoSuchFileException e) {
      LOG.debug("there is no snapshot of the tenant directory");
    } catch (IOException | GeneralSecurityException | JacksonException e) {
      LOG.warn("can't read the tenant directory's snapshot: {}", e.toString());
      rewriteAtBytes = 0;
      isUnread = false;
    }
    return kept;
  }

  private JsonNode replay(JsonNode record, Listing kept) {
    record.path("gone_ids").forEach(id -> kept.byId().remove(id.stringValue()));
    record.path("gone_slugs").forEach(slug -> kept.bySlug().remove(slug.stringValue()));
    record.path("gone_keys").forEach(hash -> kept.keys().remove(hash.stringValue()));
    var listed = Listing.of(record);
    listed.byId().values().forEach(cluster -> kept.add(directory.shared(cluster)));
    kept.keys().putAll(listed.keys());
    return record;
  }

  private void takeStanding(JsonNode record) {
    if (record.has("true_at_ms")) {
      directory.freshness.restored(System.currentTimeMillis() - record.get("true_at_ms").asLong());
      directory.position = record.has("epoch") ? StateClient.Position.of(record) : null;
      directory.proxies = record.path("proxies").asInt(1);
      rewriteAtBytes = record.path("rewrite_at_bytes").asLong(0);
    }
  }
}
