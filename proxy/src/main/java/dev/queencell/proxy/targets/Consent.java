package dev.queencell.proxy.targets;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.platform.Json;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.egress.Endpoints;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.proxy.upstream.Owners;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.UUID;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;

/**
 * Asks a URL whether it wants a queue's messages, and tells the broker, which remembers the answer.
 * Without this, strangers could have the cell flood a third party. For the same reason a tenant has
 * only a few challenges that go unanswered. Thread-safe.
 */
final class Consent {
  private static final int UNANSWERED_MAX = 10;
  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final int NONCE_BYTES = 16;
  private static final long REPORT_TIMEOUT_MS = 10_000;
  private static final int REPORT_RESPONSE_BYTES_MAX = 64 * 1024;

  private final Endpoints endpoints;
  private final HttpCalls calls;
  private final Owners owners;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();

  /** When each tenant's unanswered challenges of the last minute began. Guarded by the monitor. */
  private final Cache<UUID, ArrayDeque<Instant>> unanswered =
      Caffeine.newBuilder().expireAfterAccess(WINDOW).executor(Runnable::run).build();

  Consent(Endpoints endpoints, HttpCalls calls, Owners owners, InstantSource clock) {
    this.endpoints = endpoints;
    this.calls = calls;
    this.owners = owners;
    this.clock = clock;
  }

  /**
   * Challenges a target, unless its tenant has had too many.
   *
   * @return {@link Outcome#NONE} without a call
   * @throws IOException when the broker did not get the answer; it lists the target again
   */
  Outcome ask(ClusterView cluster, DueTarget target) throws IOException {
    var now = clock.instant();
    if (!tryBegin(target.tenant(), now)) {
      return Outcome.NONE;
    }
    var bytes = new byte[NONCE_BYTES];
    random.nextBytes(bytes);
    var nonce = HexFormat.of().formatHex(bytes);
    var result = endpoints.post(new SignedCall(target, clock).challenge(nonce));
    var verdict = Verdict.ofChallenge(result, nonce, clock.instant());
    if (verdict.outcome() == Outcome.CONSENTED) {
      answered(target.tenant(), now);
    }
    report(cluster, target, verdict);
    return verdict.outcome();
  }

  private synchronized boolean tryBegin(UUID tenant, Instant now) {
    var times = unanswered.get(tenant, _ -> new ArrayDeque<>());
    times.removeIf(time -> time.plus(WINDOW).isBefore(now));
    return times.size() < UNANSWERED_MAX && times.add(now);
  }

  private synchronized void answered(UUID tenant, Instant began) {
    unanswered.get(tenant, _ -> new ArrayDeque<>()).remove(began);
  }

  private void report(ClusterView cluster, DueTarget target, Verdict verdict) throws IOException {
    var request = new HttpPost(owners.of(cluster.brokers()).url(TargetCall.REPORT_PATH));
    cluster.identify(true, null, request::addHeader);
    request.addHeader(InternalHeader.TARGET.field, verdict.call(target).header());
    var body = Json.object().put("queue", target.queue()).put("error", verdict.error());
    request.setEntity(new ByteArrayEntity(Json.bytes(body), ContentType.APPLICATION_JSON));
    var _ = calls.send(request, REPORT_TIMEOUT_MS, REPORT_RESPONSE_BYTES_MAX);
  }
}
