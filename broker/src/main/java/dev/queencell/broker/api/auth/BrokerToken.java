package dev.queencell.broker.api.auth;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.broker.api.auth.AccessControl.Holder;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.Set;

/**
 * Checks requests against the broker's own token, one secret that allows everything. Without it a
 * caller gets only the probes, since even the metrics name tenants.
 */
final class BrokerToken implements Verifier {
  private static final Set<String> PROBES = Set.of("/health", "/live", "/ready", "/status");
  private static final Holder HOLDER = new Holder(null, List.of(AccessLevel.values()));

  private final String token;

  BrokerToken(String token) {
    this.token = token;
  }

  @Override
  public AccessLevel requiredLevel(String method, String path) {
    return PROBES.contains(path) || AccessControl.touchesNothing(method, path)
        ? AccessLevel.PUBLIC
        : AccessLevel.ADMIN;
  }

  @Override
  public Holder verify(String sent) {
    if (cached(sent) == null) {
      throw new HttpProblem(
          401,
          "this is a broker's port, which needs the broker's token (secrets/broker-token) as"
              + " Authorization: Bearer; send API keys to the proxy",
          null);
    }
    return HOLDER;
  }

  /** Takes the same time wherever the two differ. */
  @Override
  public Holder cached(String sent) {
    if (sent.length() != token.length()) {
      return null;
    }
    int difference = 0;
    for (int i = 0; i < token.length(); i++) {
      difference |= sent.charAt(i) ^ token.charAt(i);
    }
    return difference == 0 ? HOLDER : null;
  }
}
