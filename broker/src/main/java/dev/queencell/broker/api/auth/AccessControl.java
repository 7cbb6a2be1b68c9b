package dev.queencell.broker.api.auth;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.api.route.RouteTable;
import dev.queencell.platform.HttpProblem;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Authorises the broker's requests: looks up the access level that a route requires and, unless it
 * is public, verifies the request's token: a JWT where those are enabled, else the broker's own. A
 * broker with neither admits every request. Thread-safe; blocks only to fetch published keys.
 */
public final class AccessControl implements AutoCloseable {
  private static final String BEARER = "bearer ";

  /** Browsers and dashboards request these pages without a token; they get 404, not 401. */
  private static final Set<String> PAGES = Set.of("/", "/auth/me", "/auth/login", "/auth/logout");

  private static final List<String> ADMIN_PREFIXES = List.of("/api/v1/system/", "/internal/");

  private final KeyRing keys;

  /** Null when the port is open. */
  private final Verifier verifier;

  /**
   * @throws IllegalStateException when JWTs are enabled and there is no key to verify a token with
   */
  public AccessControl(AuthConfig config) {
    this(config, InstantSource.system(), System::nanoTime);
  }

  AccessControl(AuthConfig config, InstantSource clock, LongSupplier nanoTime) {
    if (config.checksJwts()) {
      keys = new KeyRing(config, nanoTime);
      verifier = new TokenVerifier(config, keys, clock);
    } else {
      keys = null;
      verifier = config.brokerToken() == null ? null : new BrokerToken(config.brokerToken());
    }
  }

  public boolean enabled() {
    return verifier != null;
  }

  /**
   * Authorises a request.
   *
   * @param authorization the header's value, or null
   * @return the subject of its token; null without one
   * @throws HttpProblem 401 without a valid token, 403 when its roles are not enough, 500 when this
   *     broker lacks the key material
   */
  public String admit(String method, String path, String authorization) {
    var level = requiredLevel(method, path);
    if (level == AccessLevel.PUBLIC) {
      return null;
    }
    var holder = holderOf(authorization);
    if (!holder.levels().contains(level)) {
      throw new HttpProblem(403, "Insufficient permissions", null);
    }
    return holder.subject();
  }

  /**
   * Admits a request if it needs no token, or if {@link #admit} has verified its token before.
   * Never blocks, and refuses nothing.
   *
   * @param onSubject is given the subject of the token
   * @return false when {@link #admit} has to decide
   */
  public boolean admitCached(
      String method, String path, String authorization, Consumer<String> onSubject) {
    var level = requiredLevel(method, path);
    if (level == AccessLevel.PUBLIC) {
      return true;
    }
    var holder = cachedHolderOf(authorization);
    if (holder == null || !holder.levels().contains(level)) {
      return false;
    }
    onSubject.accept(holder.subject());
    return true;
  }

  private AccessLevel requiredLevel(String method, String path) {
    return enabled() ? verifier.requiredLevel(method, path) : AccessLevel.PUBLIC;
  }

  /**
   * The access levels that a caller has.
   *
   * @param authorization the header's value, or null
   * @throws HttpProblem 401 for an invalid token
   */
  public List<AccessLevel> levelsOf(String authorization) {
    if (!enabled()) {
      return List.of(AccessLevel.values());
    }
    if (authorization == null) {
      return List.of(AccessLevel.PUBLIC);
    }
    return holderOf(authorization).levels();
  }

  /**
   * An authenticated caller: its token's subject, which may be null, and the access levels that its
   * roles allow.
   */
  public record Holder(String subject, List<AccessLevel> levels) {}

  /**
   * Authenticates a call whose access level does not follow from its path. Only while enabled.
   *
   * @throws HttpProblem 401 without a valid token
   */
  public Holder holderOf(String authorization) {
    return verifier.verify(withoutScheme(authorization));
  }

  /**
   * Like {@link #holderOf} without blocking; null for a token that has not been verified before.
   */
  public Holder cachedHolderOf(String authorization) {
    return verifier.cached(withoutScheme(authorization));
  }

  /**
   * The access level that a request needs: that of its row in the {@link RouteTable}. A path
   * without a row needs at least read-write, so that routes can't be discovered without a token.
   */
  static AccessLevel levelOf(String method, String path) {
    var route = RouteTable.find(method, path);
    if (route != null) {
      return route.level();
    }
    if (touchesNothing(method, path)) {
      return AccessLevel.PUBLIC;
    }
    return ADMIN_PREFIXES.stream().anyMatch(path::startsWith)
        ? AccessLevel.ADMIN
        : AccessLevel.READ_WRITE;
  }

  /** Whether a request is a page's, or a preflight, which a browser sends without a token. */
  static boolean touchesNothing(String method, String path) {
    return method.equals("OPTIONS")
        || PAGES.contains(path)
        || path.startsWith("/assets/")
        || path.startsWith("/favicon");
  }

  private static String withoutScheme(String authorization) {
    var value = authorization == null ? "" : authorization.strip();
    return value.regionMatches(true, 0, BEARER, 0, BEARER.length())
        ? value.substring(BEARER.length()).strip()
        : value;
  }

  @Override
  public void close() {
    if (keys != null) {
      keys.close();
    }
  }
}
