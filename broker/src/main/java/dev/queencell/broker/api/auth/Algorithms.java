package dev.queencell.broker.api.auth;

import java.util.List;
import java.util.Set;

/**
 * The JWT signature algorithms of RFC 7518 and RFC 8037 that the broker accepts. The broker's
 * setting decides which of them a token may use, never the token alone.
 */
public final class Algorithms {
  static final String AUTO = "auto";

  /** What {@code JWT_ALGORITHM} takes. */
  public static final List<String> NAMES =
      List.of("HS256", "HS384", "HS512", "RS256", "RS384", "RS512", "EdDSA", AUTO);

  private static final Set<String> RSA = Set.of("RS256", "RS384", "RS512");

  private Algorithms() {}

  /** Whether a broker set to {@code configured} accepts a token signed with {@code used}. */
  static boolean accepts(String configured, String used) {
    return switch (configured) {
      case AUTO -> !used.equals(AUTO) && NAMES.contains(used);
      case "RS256" -> RSA.contains(used);
      default -> configured.equals(used);
    };
  }

  static boolean isHmac(String algorithm) {
    return algorithm.startsWith("HS");
  }

  static boolean isRsa(String algorithm) {
    return algorithm.startsWith("RS");
  }
}
