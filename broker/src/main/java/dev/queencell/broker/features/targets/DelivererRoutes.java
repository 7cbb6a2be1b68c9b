package dev.queencell.broker.features.targets;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.LongPoll;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.TargetCommands.Due;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.storage.crypto.TargetSecrets;
import dev.queencell.broker.writer.calls.TargetCalls;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The internal routes of the proxy's deliverer: the long poll for the targets of all tenants that
 * have a message to get, and the report of an outcome that no acknowledgement carries.
 *
 * @param arePopsPaused whether the operator has paused all pops
 */
public record DelivererRoutes(
    TargetCalls targets, PayloadCipher cipher, BooleanSupplier arePopsPaused) implements Feature {
  private static final Logger LOG = LoggerFactory.getLogger(DelivererRoutes.class);

  /** Less than a standby waits for the owner's response. */
  private static final int WAIT_MS_MAX = 25_000;

  /** While pops are paused a poll lists nothing, and ends soon so that it sees the pause end. */
  private static final int PAUSED_WAIT_MS_MAX = 1_000;

  private static final String UNREADABLE =
      "no encryption key of the cell decrypts the target; set its url and secrets again";

  @Override
  public void register(ApiRoutes routes) {
    routes.get(DueTarget.PATH, this::due);
    routes.post(TargetCall.REPORT_PATH, this::report);
  }

  private DueTarget.Listing due(ApiRequest request) {
    if (!request.tenant().equals(Tenancy.DEFAULT_TENANT)) {
      throw Refusals.notFound("Listing");
    }
    if (request.query().flag(DueTarget.FIRST_POLL)) {
      targets.relistTargets();
    }
    boolean isPaused = arePopsPaused.getAsBoolean();
    int waitMs =
        Math.clamp(
            request.query().integer("timeout", WAIT_MS_MAX),
            0,
            isPaused ? PAUSED_WAIT_MS_MAX : WAIT_MS_MAX);
    var poll = isPaused ? new CompletableFuture<List<Due>>() : targets.awaitDueTargets();
    try {
      var _ = LongPoll.sleep(request.exchange, poll, TimeUnit.MILLISECONDS.toNanos(waitMs));
    } finally {
      poll.complete(List.of());
    }
    var listed = new ArrayList<DueTarget>();
    for (var due : poll.join()) {
      TargetSecrets.open(due.target().settings().sealed(), cipher)
          .ifPresentOrElse(
              secrets -> listed.add(opened(due, secrets)), () -> reportUnreadable(due));
    }
    return new DueTarget.Listing(listed);
  }

  private static DueTarget opened(Due due, TargetSecrets secrets) {
    var target = due.target();
    return new DueTarget(
        due.tenant(),
        due.queue(),
        target.revision(),
        due.slots(),
        target.settings().url() + secrets.query(),
        secrets.signing(),
        secrets.headers(),
        target.settings().timeoutSeconds(),
        target.consented());
  }

  private void reportUnreadable(Due due) {
    var call = new TargetCall(due.target().revision(), TargetCall.Outcome.UNREADABLE, 0);
    try {
      targets.reportCall(due.tenant(), due.queue(), call, UNREADABLE);
    } catch (EngineUnavailableException e) {
      // The target will be listed again, and the other tenants' targets must not wait for that.
      LOG.debug("an unreadable target of tenant {} was not noted: {}", due.tenant(), e.toString());
    }
  }

  private Document report(ApiRequest request) {
    var call = TargetCall.parse(request.ctx.header(InternalHeader.TARGET.field));
    var body = request.json();
    var queue = ApiRequest.text(body, "queue");
    if (call == null || queue == null) {
      throw HttpProblem.badRequest("a report needs the header x-queen-target and the field queue");
    }
    targets.reportCall(request.tenant(), queue, call, ApiRequest.text(body, "error"));
    return new Document();
  }
}
