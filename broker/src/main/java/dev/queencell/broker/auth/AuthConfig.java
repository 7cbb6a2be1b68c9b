package dev.queencell.broker.auth;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of JWT authentication.
 *
 * @param enabled false admits every request
 * @param algorithm one of {@link Algorithms#NAMES}
 * @param secret for HS256 to HS512; null for none
 * @param publicKeyPem for RS256 to RS512 or EdDSA; wins over {@code jwksUrl}; null for none
 * @param jwksUrl where public keys are published; null for none
 * @param issuer what {@code iss} must be; null accepts any
 * @param audience what {@code aud} must be or hold; null accepts any
 * @param skipPaths paths that need no token; exact, or prefixes where they end with a slash
 * @param roleClaim name of the claim with one role
 * @param rolesClaim name of the claim with an array of roles
 * @param roles the role for each name in the claims
 */
public record AuthConfig(
    boolean enabled,
    String algorithm,
    String secret,
    String publicKeyPem,
    String jwksUrl,
    Duration jwksRefresh,
    Duration jwksTimeout,
    String issuer,
    String audience,
    Duration clockSkew,
    List<String> skipPaths,
    String roleClaim,
    String rolesClaim,
    Map<String, Role> roles) {}
