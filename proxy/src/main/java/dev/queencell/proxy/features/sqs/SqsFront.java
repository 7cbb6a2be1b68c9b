package dev.queencell.proxy.features.sqs;

import dev.queencell.api.sqs.AccessKeyId;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.proxy.directory.StateUnavailableException;
import dev.queencell.proxy.edge.Admission;
import dev.queencell.proxy.edge.Credential;
import dev.queencell.proxy.edge.Edge;
import dev.queencell.proxy.edge.Refusals;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Routes the SQS calls that arrive on the proxy's public port, and serves the endpoint that returns
 * an API key's SQS credentials. Thread-safe.
 */
public final class SqsFront implements AsyncRoutes<ConnectionExchange> {
  private static final String PAIR_PATH = "/api/v1/sqs/credentials";

  private final Edge edge;
  private final SigningKeys signingKeys = new SigningKeys();
  private final AtomicInteger held = new AtomicInteger();

  public SqsFront(Edge edge) {
    this.edge = edge;
    int heldMax = edge.policy.connectionsMax() / HeldReceive.CONNECTION_PARTS;
    edge.metrics.budget("held_receives", () -> new BudgetUse(held.get(), heldMax));
    edge.metrics.gauge(
        "receives_held", "SQS receives that are delayed instead of refused", held::get);
  }

  @Override
  public boolean begin(ConnectionExchange http) {
    return isCall(http) && admission(http).begin();
  }

  @Override
  public boolean serve(ConnectionExchange http) {
    if (isCall(http)) {
      admission(http).serve();
    } else if (http.path().equals(PAIR_PATH) && http.method().equals("POST")) {
      new Admission(edge, http, SqsRoutes.UNREAD).respond(this::pair);
    } else {
      return false;
    }
    return true;
  }

  @Override
  public void refuse(ConnectionExchange http, HttpProblem problem) {
    if (isCall(http)) {
      admission(http).refuse(problem);
    } else {
      http.send(problem);
    }
  }

  private static boolean isCall(ConnectionExchange http) {
    return SqsProtocol.claims(http.method(), http.path(), http.query());
  }

  private SqsAdmission admission(ConnectionExchange http) {
    return new SqsAdmission(edge, signingKeys, held, http);
  }

  /**
   * Returns an API key's SQS credentials to its holder. May wait for the tenant state.
   *
   * @throws HttpProblem 403 for a session, 404 when SQS credentials are disabled
   */
  private byte[] pair(Credential credential) {
    if (credential.keyHash() == null) {
      throw Refusals.forbidden("an API key; a session has no SQS credentials");
    }
    try {
      var key =
          edge.directory.keyByHash(credential.keyHash(), true).orElseThrow(Refusals::unauthorized);
      if (key.sqsSecret() == null) {
        throw new HttpProblem(
            404,
            "SQS credentials are disabled: the tenant-state service has no QUEENCELL_SQS_SECRET",
            "not_configured");
      }
      return Json.bytes(
          Json.object()
              .put("access_key_id", AccessKeyId.of(UUID.fromString(key.id())))
              .put("secret_access_key", key.sqsSecret()));
    } catch (StateUnavailableException e) {
      throw Refusals.stateUnavailable();
    }
  }
}
