package dev.queencell.broker.api.auth;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.broker.api.auth.AccessControl.Holder;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.token.Sha256;
import dev.queencell.platform.token.SignedToken;
import java.security.Key;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Verifies a JSON Web Token in its compact form (RFC 7515, RFC 7519): first that the broker accepts
 * its algorithm, then its signature, and only then its claims. The error messages are part of the
 * API.
 *
 * <p>A verified token is cached by its hash, so that its next request needs neither a signature
 * check nor a fetch of keys, and can be admitted on a selector's thread. Its validity period, and
 * whether its key is still published, are checked at every use. Thread-safe.
 */
final class TokenVerifier implements Verifier {
  /** A full cache is emptied, which costs each token in use one more verification. */
  static final int CACHED_TOKENS_MAX = 4_096;

  private final AuthConfig config;
  private final KeyRing keys;
  private final InstantSource clock;
  private final Map<String, Verified> cache = new ConcurrentHashMap<>();

  /**
   * A cached JWT whose signature, issuer and audience are verified, with what must be rechecked at
   * each use: its validity period and its key.
   */
  private record Verified(
      Holder holder, Validity validity, Key key, String algorithm, String keyId) {}

  /** A JWT's claims {@code exp}, {@code nbf} and {@code iat} in seconds; infinite where absent. */
  private record Validity(double expires, double notBefore, double issued) {}

  TokenVerifier(AuthConfig config, KeyRing keys, InstantSource clock) {
    this.config = config;
    this.keys = keys;
    this.clock = clock;
  }

  @Override
  public AccessLevel requiredLevel(String method, String path) {
    for (var skipped : config.skipPaths()) {
      boolean prefix = skipped.length() > 1 && skipped.endsWith("/");
      if (prefix ? path.startsWith(skipped) : path.equals(skipped)) {
        return AccessLevel.PUBLIC;
      }
    }
    return AccessControl.levelOf(method, path);
  }

  /**
   * Verifies a token and returns its holder. May block to fetch published keys.
   *
   * @throws HttpProblem 401 when it is invalid, 500 when this broker lacks the key material
   */
  @Override
  public Holder verify(String token) {
    if (token.isEmpty()) {
      throw new HttpProblem(401, "Authentication required", null);
    }
    var cached = cached(token);
    if (cached != null) {
      return cached;
    }
    var signed = SignedToken.read(token).orElseThrow(() -> refused("Bad token header"));
    var algorithm = signed.algorithm();
    if (!Algorithms.accepts(config.algorithm(), algorithm)) {
      throw refused("Unsupported token algorithm");
    }
    var key = keys.find(algorithm, signed.keyId());
    var claims = signed.claims(key).orElseThrow(() -> refused("Invalid token signature"));
    var validity = validity(claims);
    var problem = problemNow(validity);
    if (problem != null) {
      throw refused(problem);
    }
    checkParties(claims);
    var holder = new Holder(claims.path("sub").stringValue(null), levels(roles(claims)));
    if (cache.size() >= CACHED_TOKENS_MAX) {
      cache.clear();
    }
    cache.put(Sha256.hex(token), new Verified(holder, validity, key, algorithm, signed.keyId()));
    return holder;
  }

  /** The holder of a token that was verified before and is still valid; else null. Never blocks. */
  @Override
  public Holder cached(String token) {
    var known = cache.get(Sha256.hex(token));
    boolean isGood =
        known != null
            && problemNow(known.validity()) == null
            && keys.isCurrent(known.key(), known.algorithm(), known.keyId());
    return isGood ? known.holder() : null;
  }

  private static Validity validity(ObjectNode claims) {
    return new Validity(
        claims.has("exp") ? number(claims.get("exp")) : Double.POSITIVE_INFINITY,
        claims.has("nbf") ? number(claims.get("nbf")) : Double.NEGATIVE_INFINITY,
        claims.has("iat") ? number(claims.get("iat")) : Double.NEGATIVE_INFINITY);
  }

  /** Why a token is not valid at this time; null when it is. */
  private String problemNow(Validity validity) {
    double now = clock.instant().getEpochSecond();
    double skew = config.clockSkew().toSeconds();
    if (!(now <= validity.expires() + skew)) {
      return "Token has expired";
    }
    if (!(validity.notBefore() <= now + skew)) {
      return "Token not yet valid";
    }
    return validity.issued() <= now + skew ? null : "Token issued in the future";
  }

  /** NaN for a claim that is not a number, which fails every comparison. */
  private static double number(JsonNode node) {
    return node.isNumber() ? node.doubleValue() : Double.NaN;
  }

  private void checkParties(ObjectNode claims) {
    if (config.issuer() != null && !config.issuer().equals(claims.path("iss").stringValue(null))) {
      throw refused("Invalid token issuer");
    }
    if (config.audience() != null && !names(claims.path("aud"), config.audience())) {
      throw refused("Invalid token audience");
    }
  }

  private static boolean names(JsonNode claim, String wanted) {
    var named = claim.isArray() ? claim.valueStream() : Stream.of(claim);
    return named.anyMatch(one -> wanted.equals(one.stringValue(null)));
  }

  private static List<AccessLevel> levels(Set<Role> roles) {
    return Stream.of(AccessLevel.values())
        .filter(level -> roles.stream().anyMatch(role -> role.satisfies(level)))
        .toList();
  }

  private Set<Role> roles(ObjectNode claims) {
    var one = Stream.of(claims.path(config.roleClaim()));
    var several = claims.path(config.rolesClaim());
    var named = several.isArray() ? Stream.concat(one, several.valueStream()) : one;
    return named
        .filter(JsonNode::isString)
        .map(name -> config.roles().get(name.stringValue()))
        .filter(Objects::nonNull)
        .collect(Collectors.toSet());
  }

  private static HttpProblem refused(String text) {
    return new HttpProblem(401, text, null);
  }
}
