package dev.queencell.broker.auth;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.token.SignedToken;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads a JSON Web Token in its compact form (RFC 7515, RFC 7519): the algorithm must be one that
 * the broker takes, then the signature must be good, and only then is a claim believed. Refusals
 * are the contract's texts. Thread-safe.
 */
record TokenVerifier(AuthConfig config, KeyRing keys, InstantSource clock) {
  /**
   * Whom a token stands for.
   *
   * @param subject null when it names none
   */
  record Bearer(String subject, Set<Role> roles) {}

  /**
   * Whom a token stands for.
   *
   * @throws HttpProblem 401 when it is not good, 500 when this broker lacks the key material
   */
  Bearer verify(String token) {
    var signed = SignedToken.read(token).orElseThrow(() -> refused("Bad token header"));
    var algorithm = signed.algorithm();
    if (!Algorithms.accepts(config.algorithm(), algorithm)) {
      throw refused("Unsupported token algorithm");
    }
    var claims =
        signed
            .claims(keys.find(algorithm, signed.keyId()))
            .orElseThrow(() -> refused("Invalid token signature"));
    checkTimes(claims);
    checkParties(claims);
    return new Bearer(claims.path("sub").stringValue(null), roles(claims));
  }

  private void checkTimes(ObjectNode claims) {
    double now = clock.instant().getEpochSecond();
    double skew = config.clockSkew().toSeconds();
    if (claims.has("exp") && !(now <= number(claims.get("exp")) + skew)) {
      throw refused("Token has expired");
    }
    if (claims.has("nbf") && !(number(claims.get("nbf")) <= now + skew)) {
      throw refused("Token not yet valid");
    }
    if (claims.has("iat") && !(number(claims.get("iat")) <= now + skew)) {
      throw refused("Token issued in the future");
    }
  }

  /** Not a number when it is none, which no comparison lets pass. */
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
