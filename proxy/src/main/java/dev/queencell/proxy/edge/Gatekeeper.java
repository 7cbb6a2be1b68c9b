package dev.queencell.proxy.edge;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.route.Feature;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteClass;
import dev.queencell.http.Headers;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.directory.CacheMissException;
import dev.queencell.proxy.directory.ClusterStatus;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.KeyView;
import dev.queencell.proxy.directory.SessionLookup;
import dev.queencell.proxy.directory.SessionView;
import dev.queencell.proxy.directory.StateUnavailableException;
import dev.queencell.proxy.directory.UsedKeys;
import dev.queencell.proxy.route.RouteClassifier;
import dev.queencell.proxy.route.Scope;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * Authenticates and authorises requests. It finds the tenant's cluster (its set of queues) for a
 * request, and then checks, in this order: the cluster's status, the route, the API key or session,
 * and its scopes or grants. A failed check refuses the request before a later check can reveal
 * anything. If any host name is shared by clusters, authentication precedes the status check, so
 * only authenticated clients can see a status.
 *
 * <p>Thread-safe.
 */
public record Gatekeeper(Directory directory, UsedKeys usedKeys, EdgePolicy policy) {
  static final String ACT_CLUSTER = "x-queen-act-cluster";
  static final String ACCOUNT = "x-queen-account";

  /**
   * The authenticated caller: either an API key or a user's session. The other component is null.
   */
  private record Principal(KeyView key, SessionView session) {}

  /**
   * Authenticates and authorises a request.
   *
   * @param mayBlock whether the caller may block on a lookup at the tenant state
   * @return the request's cluster
   * @throws HttpProblem the refusal
   * @throws CacheMissException on a cache miss when the caller may not block; nothing has changed
   */
  ClusterView admit(ProxyExchange exchange, boolean mayBlock) {
    try {
      return exchange.wire.authorize(this, exchange, mayBlock);
    } catch (HttpProblem e) {
      noteUse(exchange.credential, false);
      throw e;
    } catch (StateUnavailableException e) {
      throw Refusals.stateUnavailable();
    }
  }

  /**
   * Like {@link #admit} on the selector's thread, where a connection caches its key's tenant until
   * the directory changes. The checks run in another order, so their refusals must not reach the
   * client.
   */
  ClusterView admitAtOnce(ProxyExchange exchange) {
    if (!(exchange.wire.equals(NativeWire.INSTANCE)
        && exchange.http.remembered() instanceof LastKey last
        && last.credential.equals(exchange.credential)
        && !exchange.headers.contains(ACT_CLUSTER))) {
      return admit(exchange, false);
    }
    var host = exchange.headers.get("Host");
    long revision = directory.revision();
    var known = last.tenant;
    if (known == null || known.revision() != revision || !known.host().equals(host)) {
      var cluster = admit(exchange, false);
      boolean lasts = revision != Directory.NO_REVISION;
      last.tenant = lasts ? new LastKey.Tenant(host, revision, exchange.key, cluster) : null;
      return cluster;
    }
    checkKey(known.key(), known.cluster(), exchange.route, neededClass(exchange.route));
    noteKey(exchange, known.key());
    return known.cluster();
  }

  /**
   * Counts a key as used although its request is refused or goes to the tenant state, so that its
   * tenant is not taken for dormant.
   */
  void noteUse(Credential credential, boolean mayBlock) {
    if (credential.keyHash() != null) {
      try {
        directory
            .keyByHash(credential.keyHash(), mayBlock)
            .map(KeyView::id)
            .ifPresent(usedKeys::note);
      } catch (CacheMissException | StateUnavailableException e) {
        // The response does not depend on this note.
      }
    }
  }

  private void noteKey(ProxyExchange exchange, KeyView key) {
    exchange.callerName = key.encodedName();
    exchange.key = key;
    usedKeys.note(key.id());
  }

  /** The cluster of a host name, or null. */
  ClusterView clusterAt(String host, boolean mayBlock) {
    var label = HostName.label(host);
    var cluster = label == null ? null : directory.clusterBySlug(label, mayBlock).orElse(null);
    if (cluster == null && policy.defaultCluster() != null) {
      return directory.clusterBySlug(policy.defaultCluster(), mayBlock).orElse(null);
    }
    return cluster;
  }

  /**
   * Whether the credential selects the cluster: on a shared host, and for a session that names a
   * cluster on a host without one, such as the bare address of the console.
   */
  boolean isShared(String host, Headers headers, boolean mayBlock) {
    return policy.sharedHosts().contains(host)
        || (headers.contains(ACT_CLUSTER) && clusterAt(host, mayBlock) == null);
  }

  /** The refusal for pushes of a blocked cluster; null when the cluster may push. */
  static HttpProblem pushBlock(ClusterView cluster) {
    if (cluster.status() == ClusterStatus.PUSH_BLOCKED) {
      return new HttpProblem(
          403, "pushing is blocked for this cluster; consuming still works", "push_blocked");
    }
    return cluster.isMonthUsedUp() ? Refusals.monthExceeded(YearMonth.now(ZoneOffset.UTC)) : null;
  }

  /**
   * The id of the cluster of a refused request's key; null without a valid key. The key counts as
   * used, so that a blocked tenant is not taken for dormant. May block on the tenant state.
   */
  String clusterOfKey(ProxyExchange exchange) {
    var key = keyIfAvailable(exchange);
    key.map(KeyView::id).ifPresent(usedKeys::note);
    return key.map(KeyView::clusterId).orElse(null);
  }

  /** The checks of {@link #admit} for a request that carries its key or session. */
  public ClusterView check(ProxyExchange exchange, boolean mayBlock) {
    boolean sharing = !policy.sharedHosts().isEmpty();
    var host = HostName.whole(exchange.headers.get("Host"));
    Principal principal = null;
    ClusterView named;
    if (readsApiDocumentAnywhere(exchange, host, mayBlock)) {
      principal = authenticate(exchange, mayBlock, null, false);
      named = clusterOf(principal, mayBlock);
    } else if (isShared(host, exchange.headers, mayBlock) || isKeyAtAddress(exchange, host)) {
      principal = authenticate(exchange, mayBlock, null, true);
      named = clusterOf(principal, mayBlock);
    } else {
      named = clusterAt(host, mayBlock);
    }
    if (named == null && keyOf(exchange, mayBlock).isPresent()) {
      principal = authenticate(exchange, mayBlock, null, true);
      named = clusterOf(principal, mayBlock);
    }
    if (named == null) {
      if (sharing) {
        // A client without a valid credential must not learn which clusters exist.
        authenticateAnywhere(exchange, mayBlock);
      }
      throw new HttpProblem(
          421,
          "no cluster has this host name, and the request has no valid API key",
          "cluster_unknown");
    }
    if (!sharing) {
      refuseByStatus(named, exchange.route);
    }
    // The control plane has no rows, and one code hides whether it is switched on.
    if (RouteClassifier.isUnknown(exchange.route)) {
      boolean exists = StateForwarder.isControlPlane(exchange.http.path());
      throw exists ? Refusals.routeBlocked() : Refusals.noSuchRoute();
    }
    refuseByRoute(named, exchange.route);
    var cluster = named;
    if (principal == null) {
      principal = authenticate(exchange, mayBlock, named.id(), false);
      cluster = clusterOf(principal, mayBlock);
    }
    if (!cluster.id().equals(named.id())) {
      if (principal.key() != null) {
        throw new HttpProblem(403, "key/cluster mismatch", "forbidden");
      }
      refuseByStatus(cluster, exchange.route);
      refuseByRoute(cluster, exchange.route);
    } else if (sharing) {
      refuseByStatus(cluster, exchange.route);
    }
    if (!onlyDeclares(principal.key(), exchange.route)) {
      authorize(principal, exchange.route, neededClass(exchange.route));
    }
    if (principal.key() != null) {
      noteKey(exchange, principal.key());
      // The host's view is the one that the change feed keeps fresh by its slug.
      return named;
    }
    exchange.callerName = principal.session().encodedName();
    exchange.byOperator = principal.session().operator();
    return cluster;
  }

  /** A health check is limited and metered as any read, but every scope allows it. */
  private static RouteClass neededClass(Route route) {
    return route.is(Operation.HEALTH) ? RouteClass.GATED_READ : route.routeClass();
  }

  /**
   * Whether the broker decides about a configure call: it refuses most changes of a queue.
   *
   * @param key null for a session
   */
  static boolean onlyDeclares(KeyView key, Route route) {
    return route.is(Operation.CONFIGURE) && key != null && Scope.onlyDeclare(key.scopes());
  }

  /**
   * Whether the state of a job must come without its group, error and dead letter. For a key with
   * grants the broker decides that.
   *
   * @param key null for a session, whose roles may all read
   */
  static boolean hidesGroups(KeyView key, Route route) {
    return route.is(Operation.JOB_STATE)
        && key != null
        && key.grants() == null
        && key.scopes().stream().allMatch(Scope.PRODUCE::equals);
  }

  /** The cluster of a key that its protocol has authenticated. {@link #checkKey} must follow. */
  public ClusterView clusterOf(ProxyExchange exchange, KeyView key, boolean mayBlock) {
    noteKey(exchange, key);
    return clusterOf(new Principal(key, null), mayBlock);
  }

  /** Checks the status of a key's own cluster, the route, and the key's scopes for a class. */
  public void checkKey(KeyView key, ClusterView cluster, Route route, RouteClass needed) {
    refuseByStatus(cluster, route);
    refuseByRoute(cluster, route);
    authorize(new Principal(key, null), route, needed);
  }

  /**
   * A browser that follows a link names no cluster, and the API's description is the same in all.
   */
  private boolean readsApiDocumentAnywhere(ProxyExchange exchange, String host, boolean mayBlock) {
    return exchange.credential.session() != null
        && (exchange.http.path().equals("/docs") || exchange.http.path().equals("/openapi.json"))
        && (policy.sharedHosts().contains(host) || clusterAt(host, mayBlock) == null);
  }

  /** The address is not looked up: a cluster called {@code 127} must not catch others' keys. */
  private boolean isKeyAtAddress(ProxyExchange exchange, String host) {
    return exchange.credential.keyHash() != null
        && policy.defaultCluster() == null
        && HostName.isAddress(host);
  }

  /** The valid key that a request carries. */
  private Optional<KeyView> keyOf(ProxyExchange exchange, boolean mayBlock) {
    var hash = exchange.credential.keyHash();
    return hash == null ? Optional.empty() : directory.keyByHash(hash, mayBlock);
  }

  /** The same for a request that is refused anyway: empty while the tenant state is unavailable. */
  private Optional<KeyView> keyIfAvailable(ProxyExchange exchange) {
    try {
      return keyOf(exchange, true);
    } catch (StateUnavailableException e) {
      return Optional.empty();
    }
  }

  private ClusterView clusterOf(Principal principal, boolean mayBlock) {
    if (principal.session() != null) {
      return principal.session().cluster();
    }
    return directory
        .clusterById(principal.key().clusterId(), mayBlock)
        .orElseThrow(Refusals::unauthorized);
  }

  private Principal authenticate(
      ProxyExchange exchange, boolean mayBlock, String clusterId, boolean shared) {
    var credential = exchange.credential;
    if (credential.keyHash() != null) {
      var key = keyOf(exchange, mayBlock).orElseThrow(Refusals::unauthorized);
      if (exchange.headers.contains(ACT_CLUSTER)) {
        throw new HttpProblem(
            403, "an API key is bound to its cluster; leave x-queen-act-cluster out", "forbidden");
      }
      return new Principal(key, null);
    }
    if (credential.session() == null) {
      throw Refusals.unauthorized();
    }
    var actCluster = exchange.headers.get(ACT_CLUSTER);
    var account = exchange.headers.get(ACCOUNT);
    var lookup = new SessionLookup(credential.session(), account, clusterId, actCluster, shared);
    var session = directory.session(lookup, mayBlock);
    if (session.refusal() != null) {
      throw session.refusal();
    }
    return new Principal(null, session);
  }

  /** Requires a valid key or session of any cluster. */
  private void authenticateAnywhere(ProxyExchange exchange, boolean mayBlock) {
    try {
      authenticate(exchange, mayBlock, null, false);
    } catch (HttpProblem e) {
      // A session that names no cluster is refused, but it is a session.
      if (e.status() == Refusals.unauthorized().status()
          || exchange.headers.contains(ACT_CLUSTER)) {
        throw e;
      }
    }
  }

  private static void refuseByStatus(ClusterView cluster, Route route) {
    if (cluster.status() == ClusterStatus.SUSPENDED) {
      throw new HttpProblem(403, "this cluster is suspended", "cluster_suspended");
    }
    if (cluster.status() == ClusterStatus.OUT_OF_REACH) {
      throw new HttpProblem(
          403, "this is a rehearsal, which serves no cluster of another cell", "rehearsal");
    }
    if (route.operation().alwaysGrows()) {
      var block = pushBlock(cluster);
      if (block != null) {
        throw block;
      }
    }
  }

  private void refuseByRoute(ClusterView cluster, Route route) {
    boolean closed =
        route.routeClass() == RouteClass.BLOCKED
            || (route.routeClass() == RouteClass.OPERATOR && !policy.operatorEnabled());
    if (closed) {
      throw Refusals.routeBlocked();
    }
    if (route.feature() != null) {
      require(cluster, route.feature());
    }
  }

  /** Refuses a feature that the plan lacks. */
  static void require(ClusterView cluster, Feature feature) {
    if (!cluster.features().contains(feature)) {
      throw new HttpProblem(
          403, "the plan of this cluster does not include " + feature.wireName(), "feature_gated");
    }
  }

  private void authorize(Principal principal, Route route, RouteClass routeClass) {
    var session = principal.session();
    if (routeClass == RouteClass.OPERATOR) {
      if (session == null || !session.operator()) {
        throw Refusals.routeBlocked();
      }
      return;
    }
    if (session == null && principal.key().grants() != null) {
      // The broker checks the names, by the grants in the tenant header.
      if (!route.isOpenToGrants() || !policy.tenantHeader()) {
        throw Grants.closed();
      }
      return;
    }
    if (!Scope.allow(session == null ? principal.key().scopes() : session.scopes(), routeClass)) {
      throw session == null
          ? Refusals.missingScope(neededScope(routeClass))
          : Refusals.forbidden("a role that allows it on this cluster");
    }
  }

  private static String neededScope(RouteClass routeClass) {
    return switch (routeClass) {
      case PRODUCE -> "the scope produce";
      case CONSUME -> "the scope consume";
      case QUEUE_ADMIN -> "the scope admin";
      case READ -> "the scope read or admin";
      default -> "the scope produce or consume";
    };
  }
}
