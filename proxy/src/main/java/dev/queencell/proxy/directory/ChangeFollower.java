package dev.queencell.proxy.directory;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.util.HashSet;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * Keeps the {@link Directory}, the proxy's cache of clusters (tenants' sets of queues) and API
 * keys, up to date. It long-polls the tenant-state service's change feed and rereads what has
 * changed, and it loads all entries page by page at start-up and after a gap in the feed. One
 * thread does both in turn, so updates are applied in the order in which they were read, and a
 * revocation waits for one page at most.
 *
 * <p>While the service is unavailable it keeps retrying. The feed retains the changes meanwhile, or
 * else reports a gap. Each poll reports to the service how far the feed is applied, and learns the
 * number of proxies.
 */
public final class ChangeFollower implements AutoCloseable {
  /**
   * Is notified of a change to a cluster, key, session or setting, after the directory has applied
   * it. Must not wait for a request.
   */
  @FunctionalInterface
  public interface Listener {
    /** The kind of a change of everything: the feed has a gap. */
    String ALL = "all";

    /**
     * Reports one change.
     *
     * @param kind the feed's name for the kind of change
     * @param clusterId the affected cluster, or empty
     */
    void changed(String kind, String clusterId);
  }

  /**
   * The pagination cursor of a full load of the directory: the last cluster slug and key hash that
   * were loaded.
   */
  private record Cursor(String afterSlug, String afterHash) {}

  private static final Logger LOG = LoggerFactory.getLogger(ChangeFollower.class);
  private static final Cursor FIRST_PAGE = new Cursor("", "");
  private static final long RETRY_PAUSE_MS = 250;

  /**
   * The two services start side by side, and a restart of the proxy would take CPU from a slow
   * tenant-state service. Below the 60 s that {@code vm-cell.sh up} waits, so that it shows the
   * reason.
   */
  private static final long START_WAIT_MS = 45_000;

  private static final long START_PAUSE_MS = 200;

  /** A start without clients loads for so long; the rest is loaded beside the requests. */
  private static final long START_LOAD_MS = 3_000;

  /** Well below the silence after which the service stops counting a proxy. */
  private static final long POLL_MS_MAX = 10_000;

  private static final long POLL_MS_MIN = 200;

  /** The poll after a page is so many times as long as the page took: requests get the CPU. */
  private static final long PAUSE_FACTOR = 6;

  /** A page of the feed with so many changes is followed by another. */
  private static final int CHANGES_MAX = 1_000;

  private final StateClient service;
  private final Directory directory;
  private final Membership membership;
  private final Housekeeping thread = new Housekeeping("change-feed");
  private final Optional<StateClient.Feed> firstPage;
  private Listener listener;
  private Runnable applied;
  private volatile boolean closed;
  private volatile boolean connected;
  private volatile long lostAtNanos = System.nanoTime();
  private volatile JsonNode figures = Json.object();
  private Cursor loading = FIRST_PAGE;

  /** What the last page took. The first guess lets the clients of a restart go first. */
  private long pageMs = 1_000;

  private boolean behind;
  private boolean settingsKnown;

  /**
   * Reads the changes that the directory has missed. Waits for the service unless some clusters are
   * cached.
   *
   * @throws IllegalStateException when the service stays unavailable
   */
  public ChangeFollower(StateClient service, Directory directory, Membership membership) {
    this.service = service;
    this.directory = directory;
    this.membership = membership;
    this.firstPage = awaitService();
  }

  private Optional<StateClient.Feed> awaitService() {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(START_WAIT_MS);
    while (true) {
      try {
        return Optional.of(service.feed("", directory.position, 0));
      } catch (StateUnavailableException e) {
        directory.recall();
        if (directory.clusters() > 0) {
          LOG.warn("{}; starting from the cached tenant directory", e.getMessage());
          return Optional.empty();
        }
        if (System.nanoTime() - deadlineNs >= 0) {
          throw new IllegalStateException(
              "the tenant-state service is unavailable at %s: %s"
                  .formatted(service.base, e.getMessage()),
              e);
        }
        Interrupts.sleep(START_PAUSE_MS);
      }
    }
  }

  /**
   * Brings the directory up to date if the service is available, and follows the feed from then on.
   *
   * @param afterPage runs whenever a page of the feed is applied
   * @param clientsWait true ends the initial load early; the waiting clients' entries are then
   *     looked up on demand
   */
  public void start(Listener changes, Runnable afterPage, BooleanSupplier clientsWait) {
    listener = changes;
    applied = afterPage;
    directory.listen(changes);
    connected = firstPage.isPresent();
    firstPage.ifPresent(page -> guarded(() -> catchUp(page, clientsWait)));
    thread.every("follow the tenant state", 0, RETRY_PAUSE_MS, this::follow);
  }

  /** True while the feed responds. */
  public boolean isConnected() {
    return connected;
  }

  /** True while the feed responds, and for so long afterwards. */
  public boolean wasConnectedWithin(long ms) {
    return connected || TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lostAtNanos) < ms;
  }

  /** The feed's last response, which has the tenant state's figures for the metrics. */
  public JsonNode figures() {
    return figures;
  }

  /** Stops following; the interrupt cuts the connection of a running poll. */
  @Override
  public void close() {
    closed = true;
    thread.close();
    if (connected) {
      service.leaveFeed(membership.id);
    }
  }

  private void catchUp(StateClient.Feed first, BooleanSupplier clientsWait) {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(START_LOAD_MS);
    boolean isRestored = directory.clusters() > 0;
    take(first);
    boolean holdsStale = isRestored && directory.freshness.isRenewing();
    boolean loads;
    do {
      loads = loading != null && (holdsStale || !clientsWait.getAsBoolean());
      if (loads) {
        loadPage();
      }
      poll(0);
    } while ((behind || loads) && System.nanoTime() - deadlineNs < 0);
  }

  private void follow() {
    while (!closed) {
      guarded(this::step);
    }
  }

  private void step() {
    poll(pollMs());
    if (!connected) {
      connected = true;
      LOG.info("the tenant-state service is available again; following its changes");
    }
    if (loading != null) {
      loadPage();
    }
  }

  private void poll(long waitMs) {
    boolean introduces = directory.position != null;
    var page = service.feed(membership.query(directory.proxies), directory.position, waitMs);
    if (introduces && page.proxies() > 0) {
      membership.counted();
      if (page.proxies() != directory.proxies) {
        LOG.info("proxies that share the tenants' limits: {}", page.proxies());
        directory.proxies = page.proxies();
      }
    }
    take(page);
  }

  /** Short compared with the time to live, since entries age from the feed's last response. */
  private long pollMs() {
    long pauseMs = loading == null ? POLL_MS_MAX : Math.min(POLL_MS_MAX, PAUSE_FACTOR * pageMs);
    return behind || !connected
        ? 0
        : Math.max(POLL_MS_MIN, Math.min(pauseMs, directory.times.ttlMs() / 3));
  }

  private void guarded(Runnable work) {
    try {
      work.run();
    } catch (StateUnavailableException e) {
      noteUnavailable(e);
      Interrupts.sleep(RETRY_PAUSE_MS);
    } catch (RuntimeException | Error e) {
      LOG.error("a page of the change feed is unusable; reloading the tenant directory", e);
      directory.freshness.lost();
      directory.position = null;
      Interrupts.sleep(RETRY_PAUSE_MS);
    }
  }

  private void take(StateClient.Feed page) {
    figures = page.json();
    var changed = new Names();
    var endedSessions = new HashSet<String>();
    boolean all = page.reset();
    for (var change : page.changes()) {
      switch (change.path("kind").asString(Listener.ALL)) {
        case "cluster" -> {
          change.path("cluster_slug").stringValueOpt().ifPresent(changed.slugs()::add);
          change.path("cluster_id").stringValueOpt().ifPresent(changed.ids()::add);
        }
        case "key" -> change.path("key_hash").stringValueOpt().ifPresent(changed.keyHashes()::add);
        case "session" -> endedSessions.add(change.path("jti").asString(""));
        case "settings" -> settingsKnown = false;
        default -> all = true;
      }
    }
    if (all) {
      directory.markAllStale();
      loading = FIRST_PAGE;
      listener.changed(Listener.ALL, "");
    } else if (!settingsKnown) {
      listener.changed("settings", "");
    }
    settingsKnown = true;
    directory.forgetSessions(changed.ids(), endedSessions);
    if (changed.size() > 0) {
      directory.renew(changed);
    }
    // The waiting pops of sessions depend on changes that leave the directory as it is.
    changed.ids().forEach(clusterId -> listener.changed("cluster", clusterId));
    if (!endedSessions.isEmpty()) {
      listener.changed("session", "");
    }
    directory.position = page.position();
    behind = page.changes().size() >= CHANGES_MAX;
    if (!page.complete()) {
      directory.freshness.lost();
    } else if (!behind) {
      directory.freshness.confirmed();
    }
    applied.run();
  }

  /** A page that fails is tried again after the next poll: it must not hold up the feed. */
  private void loadPage() {
    var from = loading;
    long beganNs = System.nanoTime();
    var stamp = directory.freshness.stamp(0);
    try {
      var page = service.directoryPage(from.afterSlug(), from.afterHash());
      var listing = Listing.of(page);
      directory.take(listing, stamp);
      pageMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
      if (page.path("more").asBoolean(false)) {
        loading =
            new Cursor(
                listing.bySlug().isEmpty()
                    ? from.afterSlug()
                    : listing.bySlug().lastEntry().getKey(),
                listing.keys().isEmpty() ? from.afterHash() : listing.keys().lastEntry().getKey());
      } else {
        directory.renewed();
        loading = null;
        applied.run();
      }
    } catch (StateUnavailableException e) {
      LOG.debug("can't load a page of the tenant directory, will retry: {}", e.getMessage());
      directory.recall();
    }
  }

  private void noteUnavailable(StateUnavailableException e) {
    directory.freshness.lost();
    if (connected && !closed) {
      lostAtNanos = System.nanoTime();
      connected = false;
      LOG.warn("{}; serving from the cached tenant directory", e.getMessage());
      directory.recall();
    }
  }
}
