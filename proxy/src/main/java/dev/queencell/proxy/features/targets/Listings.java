package dev.queencell.proxy.features.targets;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.http.Status;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import dev.queencell.proxy.inventory.Cell;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.proxy.upstream.Owners;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;

/**
 * Holds one long poll at each cell's broker, for the targets that are due. A target that is not due
 * costs the proxy nothing. A lost response does no harm, since the broker lists a target again
 * until it is popped. The broker backs off meanwhile, and starts over at a proxy's first poll,
 * since the targets that waited for slots in the previous process would otherwise stall.
 *
 * <p>A listed target whose cluster the proxy's cache has evicted waits for the next lookup, which
 * is made once a second for a bounded number of clusters.
 */
final class Listings implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Listings.class);

  /** Short, because a poll at a machine that has died ends only by its timeout. */
  private static final long POLL_MS = 10_000;

  private static final long POLL_MARGIN_MS = 5_000;
  private static final long RETRY_MS = 500;
  private static final long CELLS_CHECK_MS = 1_000;

  /** A busy target is listed after each acknowledgement, though its next pop is on its way. */
  private static final long NO_NEWS_PAUSE_MS = 10;

  private static final long LOAD_PAUSE_MS = 1_000;

  /** The most evicted clusters in one lookup. The broker lists the targets of the others again. */
  private static final int LOAD_CLUSTERS_MAX = 100;

  private static final int RESPONSE_BYTES_MAX = 8 * 1024 * 1024;

  private final Tenants tenants;
  private final Owners owners;
  private final Predicate<DueTarget> take;
  private final HttpCalls calls = new HttpCalls();
  private final Housekeeping housekeeping = new Housekeeping("target-cells");

  /** Guarded by the monitor. */
  private final Map<Cell, Housekeeping> polls = new HashMap<>();

  /** One listed target of each tenant that the cache lacks. Guarded by the monitor. */
  private final Map<UUID, DueTarget> evicted = new HashMap<>();

  /**
   * @param take gets each listed target, and returns whether that was news; must not block
   */
  Listings(Tenants tenants, Owners owners, Predicate<DueTarget> take) {
    this.tenants = tenants;
    this.owners = owners;
    this.take = take;
    housekeeping.every("follow the cells of targets", 0, CELLS_CHECK_MS, this::followCells);
    housekeeping.every("load the evicted clusters of targets", 0, LOAD_PAUSE_MS, this::loadEvicted);
  }

  private synchronized void followCells() {
    var cells = tenants.cells();
    for (var cell : List.copyOf(polls.keySet())) {
      if (!cells.contains(cell)) {
        polls.remove(cell).close();
      }
    }
    for (var cell : cells) {
      polls.computeIfAbsent(cell, this::startFollowing);
    }
  }

  private Housekeeping startFollowing(Cell cell) {
    return new Housekeeping("target-listing")
        .every("list the due targets of " + cell, 0, RETRY_MS, () -> follow(cell));
  }

  private void follow(Cell cell) {
    boolean isFirst = true;
    while (!Thread.currentThread().isInterrupted()) {
      long pauseMs = RETRY_MS;
      try {
        var targets = poll(cell, isFirst);
        isFirst = false;
        pauseMs = takeAll(targets) ? 0 : NO_NEWS_PAUSE_MS;
      } catch (IOException | JacksonException e) {
        // Not the exception's text: a parser's may quote a secret.
        LOG.debug("can't list the due targets of {}: {}", cell, e.getClass().getSimpleName());
      } catch (RuntimeException e) {
        LOG.error("can't list the due targets of {}", cell, e);
      }
      if (pauseMs > 0 && !Interrupts.sleep(pauseMs)) {
        return;
      }
    }
  }

  private boolean takeAll(List<DueTarget> targets) {
    boolean hasNews = false;
    for (var target : targets) {
      if (tenants.find(target.tenant())) {
        hasNews |= take.test(target);
      } else {
        awaitLoad(target);
      }
    }
    return hasNews;
  }

  private synchronized void awaitLoad(DueTarget target) {
    if (evicted.size() < LOAD_CLUSTERS_MAX) {
      evicted.put(target.tenant(), target);
    }
  }

  private void loadEvicted() {
    Map<UUID, DueTarget> waiting;
    synchronized (this) {
      waiting = Map.copyOf(evicted);
      evicted.clear();
    }
    if (!waiting.isEmpty()) {
      tenants.load(waiting.keySet());
      // A tenant that has no cluster gets no slot.
      for (var target : waiting.values()) {
        var _ = take.test(target);
      }
    }
  }

  private List<DueTarget> poll(Cell cell, boolean isFirst) throws IOException {
    var query = "?timeout=" + POLL_MS + (isFirst ? "&" + DueTarget.FIRST_POLL + "=true" : "");
    var request = new HttpGet(owners.of(cell.brokers()).url(DueTarget.PATH + query));
    if (cell.authorization() != null) {
      request.addHeader("Authorization", cell.authorization());
    }
    var response = calls.send(request, POLL_MS + POLL_MARGIN_MS, RESPONSE_BYTES_MAX);
    if (response.status() != Status.OK) {
      throw new IOException("the broker returned " + response.status());
    }
    return Json.mapper().readValue(response.body(), DueTarget.Listing.class).targets();
  }

  @Override
  public void close() {
    housekeeping.close();
    synchronized (this) {
      polls.values().forEach(Housekeeping::close);
    }
    calls.close();
  }
}
