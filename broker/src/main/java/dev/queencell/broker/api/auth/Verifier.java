package dev.queencell.broker.api.auth;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.broker.api.auth.AccessControl.Holder;
import dev.queencell.platform.HttpProblem;

/** A kind of bearer token: which requests need one, and who holds it. Thread-safe. */
sealed interface Verifier permits BrokerToken, TokenVerifier {
  AccessLevel requiredLevel(String method, String path);

  /**
   * The holder of a token. May block.
   *
   * @throws HttpProblem 401 when it is empty or invalid
   */
  Holder verify(String token);

  /** Like {@link #verify} without blocking; null when that has to decide. */
  Holder cached(String token);
}
