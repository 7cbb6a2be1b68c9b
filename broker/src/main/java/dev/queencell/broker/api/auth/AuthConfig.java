package dev.queencell.broker.api.auth;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of authentication.
 *
 * @param brokerToken what callers must send unless JWTs are checked; null admits every request
 * @param checksJwts whether callers need a JWT, which the other settings describe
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
    String brokerToken,
    boolean checksJwts,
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
