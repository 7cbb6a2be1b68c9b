package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Ticker;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * Clusters, keys and sessions by the names that requests carry. See {@link Remembered} for how long
 * what is known stays good.
 *
 * <p>Thread-safe. A lookup that may ask the service can throw {@link StateAwayException}; any other
 * one throws {@link NotRememberedException} where it would have to ask.
 */
public final class Directory {
  /**
   * How long what the service said is used.
   *
   * @param ttlMs without asking again
   * @param graceMs beyond that, while the service is away
   * @param retryMs between two tries while it is away
   */
  public record Times(long ttlMs, long graceMs, long retryMs) {}

  private static final Logger LOG = LoggerFactory.getLogger(Directory.class);

  private static final long CLUSTERS_MAX = 100_000;
  private static final long KEYS_MAX = 200_000;
  private static final long SESSIONS_MAX = 20_000;

  // The snapshot saves and restores these three.
  final Remembered<ClusterView> bySlug;
  final Remembered<ClusterView> byId;
  final Remembered<KeyView> keys;

  private final Remembered<SessionView> sessions;
  private final StateClient service;
  private final Absence absence;
  private volatile Remembered.Listener listener = _ -> {};

  public Directory(StateClient service, Times times, Ticker clock) {
    this.service = service;
    absence = new Absence(clock, times.retryMs());
    bySlug = new Remembered<>(times, CLUSTERS_MAX, clock, absence, this::loaded);
    byId = new Remembered<>(times, CLUSTERS_MAX, clock, absence, this::loaded);
    keys = new Remembered<>(times, KEYS_MAX, clock, absence, this::loaded);
    // Apart: what a session asks, and how that fails, is up to whoever sent it.
    var sessionAbsence = new Absence(clock, times.retryMs());
    sessions = new Remembered<>(times, SESSIONS_MAX, clock, sessionAbsence, _ -> {});
  }

  public Optional<ClusterView> clusterBySlug(String slug, boolean mayAsk) {
    return mayAsk ? bySlug.get(slug, service::clusterBySlug) : bySlug.remembered(slug);
  }

  public Optional<ClusterView> clusterById(String id, boolean mayAsk) {
    return mayAsk ? byId.get(id, service::clusterById) : byId.remembered(id);
  }

  /** A live key, by the lower-case hex SHA-256 of the whole key. */
  public Optional<KeyView> keyByHash(String hash, boolean mayAsk) {
    return mayAsk ? keys.get(hash, service::keyByHash) : keys.remembered(hash);
  }

  /** What a session may do, or why it may not. No answer outlives the session's own end. */
  public SessionView session(SessionQuestion question, boolean mayAsk) {
    if (!mayAsk) {
      throw NotRememberedException.INSTANCE;
    }
    var session = liveSession(question);
    if (session.isEmpty()) {
      sessions.forget(question.hash());
      session = liveSession(question);
    }
    return session.orElseThrow(() -> new StateAwayException("the session has ended", null));
  }

  private Optional<SessionView> liveSession(SessionQuestion question) {
    return sessions
        .get(question.hash(), _ -> Optional.of(service.session(question)))
        .filter(view -> !view.hasEnded());
  }

  /**
   * The newest view of a cluster that can be had without waiting. Where the tenant state must be
   * asked, that happens in the background and the caller keeps its view for now.
   */
  public ClusterView newest(ClusterView known) {
    try {
      return bySlug
          .remembered(known.slug())
          .filter(view -> view.id().equals(known.id()))
          .orElse(known);
    } catch (NotRememberedException e) {
      Thread.ofVirtual().name("ask-again").start(() -> askAgain(known.slug()));
      return known;
    }
  }

  /** How many clusters are remembered. */
  public long clusters() {
    return bySlug.size() + byId.size();
  }

  /** How many keys are remembered. */
  public long keys() {
    return keys.size();
  }

  /** Drops what one change of the feed is about. */
  void forget(JsonNode change) {
    switch (change.path("kind").asString("all")) {
      case "cluster" -> {
        var slug = change.path("cluster_slug").asString("");
        if (bySlug.forget(slug)) {
          Thread.ofVirtual().name("ask-again").start(() -> askAgain(slug));
        }
        var id = change.path("cluster_id").asString("");
        byId.forget(id);
        sessions.forgetWhere(view -> view.cluster() == null || view.cluster().id().equals(id));
      }
      case "key" -> keys.forget(change.path("key_hash").asString(""));
      case "session" ->
          sessions.forgetWhere(view -> view.jti().equals(change.path("jti").asString("")));
      case "settings" -> {
        // Nothing of it is kept here.
      }
      default -> doubtAll();
    }
  }

  /** Has everything asked again: the feed lost its thread, or something touched all. */
  void doubtAll() {
    absence.ended();
    bySlug.doubtAll();
    byId.doubtAll();
    keys.doubtAll();
    sessions.doubtAll();
  }

  /** From now on the listener hears of every cluster and key that is loaded. */
  void listen(Remembered.Listener loads) {
    listener = loads;
  }

  private void loaded(boolean isNews) {
    listener.loaded(isNews);
  }

  /** A cluster in use: its next request need not wait, and a snapshot has it. */
  private void askAgain(String slug) {
    try {
      clusterBySlug(slug, true);
    } catch (StateAwayException e) {
      LOG.debug("{} is asked for when it is needed: {}", slug, e.getMessage());
    }
  }

  /** Whether questions fail at present. They also do while the feed answers without a database. */
  public boolean isStateFailing() {
    return absence.isRecent();
  }
}
