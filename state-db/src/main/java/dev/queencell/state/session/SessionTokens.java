package dev.queencell.state.session;

import dev.queencell.platform.Json;
import dev.queencell.platform.token.SignedToken;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jose4j.jwk.OctetKeyPairJsonWebKey;
import org.jose4j.jwk.Use;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Signs and verifies session tokens: JWTs (RFC 7519) with one fixed key and algorithm, which a
 * token's header can't override. A token identifies a user, and may be limited to one cluster;
 * permissions are looked up separately. Thread-safe.
 */
public final class SessionTokens {
  /**
   * The claims of a valid session token.
   *
   * @param sessionId the {@code jti} of the session that a bearer token was derived from, else the
   *     token's own
   * @param cluster the only cluster that the token is valid for; empty for all
   * @param passwordAtMs when the password that opened the session was set; for a token without this
   *     claim, when the token was issued
   */
  public record Claims(
      UUID userId,
      String jti,
      String sessionId,
      Instant expiresAt,
      Optional<String> cluster,
      long passwordAtMs) {}

  private static final int TOKEN_CHARS_MAX = 4096;
  private static final String ISSUER = "queencell";
  private static final Pattern UUID_TEXT =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  private final SigningKey key;
  private final Optional<String> audience;

  /**
   * @param audience what a token that names an audience must name, or nothing to accept any
   */
  public SessionTokens(SigningKey key, Optional<String> audience) {
    this.key = key;
    this.audience = audience.map(name -> name.toLowerCase(Locale.ROOT));
  }

  /** Whether this process can sign. */
  public boolean canMint() {
    return key.signer() != null;
  }

  /** Makes the token of a new session. */
  String mint(UUID userId, Instant now, Duration life, long passwordAtMs) {
    return SignedToken.sign(
        key.algorithm(), key.signer(), newClaims(userId, now, life, passwordAtMs));
  }

  /** Derives another token from a session, valid for no more clusters than its parent. */
  String derive(Claims parent, Instant now, Duration life, Optional<String> cluster) {
    var claims =
        newClaims(parent.userId(), now, life, parent.passwordAtMs())
            .put("parent_jti", parent.sessionId());
    parent.cluster().or(() -> cluster).ifPresent(id -> claims.put("cluster", id));
    return SignedToken.sign(key.algorithm(), key.signer(), claims);
  }

  private static ObjectNode newClaims(UUID userId, Instant now, Duration life, long passwordAtMs) {
    return Json.object()
        .put("sub", userId.toString())
        .put("iss", ISSUER)
        .put("iat", now.getEpochSecond())
        .put("exp", now.plus(life).getEpochSecond())
        .put("jti", UUID.randomUUID().toString())
        .put("password_at_ms", passwordAtMs)
        .put("role", "viewer");
  }

  /** The claims of a token; empty for a foreign, altered or expired token. */
  public Optional<Claims> verify(String token, Instant now) {
    if (token.length() > TOKEN_CHARS_MAX) {
      return Optional.empty();
    }
    return SignedToken.read(token)
        .filter(signed -> signed.algorithm().equals(key.algorithm()))
        .flatMap(signed -> signed.claims(key.verifier()))
        .flatMap(claims -> claims(claims, now));
  }

  /** The public key as a JSON Web Key Set (RFC 7517); empty for a shared secret. */
  public ObjectNode keySet() {
    var set = Json.object();
    var keys = set.putArray("keys");
    if (key.verifier() instanceof PublicKey verifier) {
      var jwk = new OctetKeyPairJsonWebKey(verifier);
      jwk.setAlgorithm(key.algorithm());
      jwk.setUse(Use.SIGNATURE);
      keys.add(Json.mapper().readTree(jwk.toJson()));
    }
    return set;
  }

  private Optional<Claims> claims(JsonNode claims, Instant now) {
    var subject = claims.path("sub").asString("");
    var jti = claims.path("jti").asString("");
    var expires = claims.path("exp");
    boolean usable =
        UUID_TEXT.matcher(subject).matches()
            && !jti.isEmpty()
            && expires.isIntegralNumber()
            && now.getEpochSecond() < expires.asLong()
            && ISSUER.equals(claims.path("iss").asString(""))
            && isForUs(claims.path("aud"));
    if (!usable) {
      return Optional.empty();
    }
    var cluster = claims.path("cluster").asStringOpt().filter(id -> !id.isEmpty());
    var expiresAt = Instant.ofEpochSecond(expires.asLong());
    long passwordAtMs = claims.path("password_at_ms").asLong(claims.path("iat").asLong(0) * 1000);
    return Optional.of(
        new Claims(
            UUID.fromString(subject),
            jti,
            claims.path("parent_jti").asString(jti),
            expiresAt,
            cluster,
            passwordAtMs));
  }

  private boolean isForUs(JsonNode named) {
    var names = named.isArray() ? named.valueStream() : Stream.of(named);
    boolean namesNone = named.isArray() ? named.isEmpty() : named.asString("").isEmpty();
    return audience.isEmpty()
        || namesNone
        || names.anyMatch(one -> one.asString("").toLowerCase(Locale.ROOT).equals(audience.get()));
  }
}
