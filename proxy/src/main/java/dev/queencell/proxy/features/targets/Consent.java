package dev.queencell.proxy.features.targets;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.proxy.egress.Endpoints;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;

/**
 * Asks a URL whether it wants a queue's messages; the broker remembers the answer. Without this,
 * strangers could have the cell flood a third party. For the same reason a tenant has only a few
 * challenges that go unanswered. Thread-safe.
 */
final class Consent {
  /** The time between a target's unanswered challenges, so that one target can't use up all. */
  static final long PAUSE_MS = 7_000;

  private static final int UNANSWERED_MAX = 10;
  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final int NONCE_BYTES = 16;

  private final Endpoints endpoints;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();

  /** When each tenant's unanswered challenges of the last minute began. Guarded by the monitor. */
  private final Cache<UUID, ArrayDeque<Instant>> unanswered =
      Caffeine.newBuilder().expireAfterAccess(WINDOW).executor(Runnable::run).build();

  Consent(Endpoints endpoints, InstantSource clock) {
    this.endpoints = endpoints;
    this.clock = clock;
  }

  /** Challenges a target; empty if its tenant has had too many challenges. */
  Optional<CallVerdict> ask(DueTarget target) {
    var now = clock.instant();
    if (!tryBegin(target.tenant(), now)) {
      return Optional.empty();
    }
    var bytes = new byte[NONCE_BYTES];
    random.nextBytes(bytes);
    var nonce = HexFormat.of().formatHex(bytes);
    var result = endpoints.post(new SignedCall(target, clock).challenge(nonce));
    var verdict = CallVerdict.ofChallenge(result, nonce, clock.instant());
    if (verdict.outcome() == Outcome.CONSENTED) {
      answered(target.tenant(), now);
    }
    return Optional.of(verdict);
  }

  private synchronized boolean tryBegin(UUID tenant, Instant now) {
    var times = unanswered.get(tenant, _ -> new ArrayDeque<>());
    times.removeIf(time -> time.plus(WINDOW).isBefore(now));
    return times.size() < UNANSWERED_MAX && times.add(now);
  }

  private synchronized void answered(UUID tenant, Instant began) {
    unanswered.get(tenant, _ -> new ArrayDeque<>()).remove(began);
  }
}
