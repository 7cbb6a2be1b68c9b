package dev.queencell.broker.engine.rule;

import dev.queencell.api.targets.TargetCall;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Target;
import dev.queencell.broker.storage.Target.Health;
import dev.queencell.broker.storage.Target.LastError;
import dev.queencell.broker.storage.Target.Outage;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Decides from the outcomes of its calls how many calls a queue's target gets, and when. Stateless.
 *
 * <p>A target that keeps being unreachable is <em>slowed</em>: it gets one call at a time, and
 * rests after each for a tenth of the outage so far. So an outage uses up few retries, whatever the
 * backlog. Once it is no longer slowed, each call that ends allows one more, which doubles the
 * concurrency with each round.
 *
 * <p>A 429 without {@code Retry-After} usually means that the endpoint has all the calls it can
 * take. So the target gets fewer at once, down to as many as are still in flight, and rests
 * briefly. Such a refusal counts towards an outage only when its call was the only one. The calls
 * in flight may take minutes, so ten seconds after the rest the target gets one call more.
 *
 * <p>A refused connection or a 429 is no message's fault, so a few of them slow the target. A
 * gateway also responds with 502 when one message crashes the handler behind it. Such responses
 * slow the target only when very many different messages get them in a row, so that poison messages
 * don't delay the healthy ones.
 */
public final class TargetRules {
  /** The response was 410. */
  public static final String STOPPED_GONE = "gone";

  public static final String STOPPED_UNREACHABLE = "unreachable";

  private static final int FAILING_FROM_CALLS = 5;
  private static final int SLOWED_FROM_MESSAGES = 128;
  private static final int STOPPED_FROM_CALLS = 50;
  private static final long STOPPED_AFTER_MICROS = TimeUnit.DAYS.toMicros(3);

  private static final long SECOND_MICROS = 1_000_000;
  private static final long REST_MICROS_MAX = TimeUnit.HOURS.toMicros(1);
  private static final long DEVELOPMENT_REST_MICROS_MAX = 2 * SECOND_MICROS;
  private static final long BUSY_REST_MICROS = 10 * SECOND_MICROS;
  private static final long BRIEF_REST_MICROS = SECOND_MICROS / 4;
  private static final int OUTAGE_PER_REST = 10;

  /** Concurrency does not grow for so long after a 429, or every second call would be refused. */
  private static final long NO_GROWTH_MICROS = SECOND_MICROS;

  /** Outlasts two tries of a call beyond the window, so that other messages get those. */
  private static final long YIELD_MICROS = 3 * BUSY_REST_MICROS;

  /** A backoff is longer by up to this part. */
  private static final double JITTER = 0.2;

  /** What a tenant is told of its target. */
  public enum State {
    HEALTHY,
    FAILING,
    STOPPED;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private TargetRules() {}

  public static State state(Health health) {
    if (health.stoppedBecause() != null) {
      return State.STOPPED;
    }
    return isFailing(health.outage()) ? State.FAILING : State.HEALTHY;
  }

  private static boolean isFailing(Outage outage) {
    return outage != null && outage.calls() >= FAILING_FROM_CALLS;
  }

  private static boolean isSlowed(Outage outage) {
    return outage != null
        && (outage.refusals() >= FAILING_FROM_CALLS || outage.messages() >= SLOWED_FROM_MESSAGES);
  }

  /** The health of a target that has not been called since a time. */
  public static Health fresh(long sinceMicros, LastError lastError) {
    return new Health(sinceMicros, null, null, 0, 0, lastError);
  }

  /**
   * The broker time before which a queue's target gets no call; {@code Long.MAX_VALUE} for ever.
   */
  public static long restUntilMicros(QueueOptions options) {
    var target = options.target();
    if (target == null || target.health().stoppedBecause() != null) {
      return Long.MAX_VALUE;
    }
    long unshifted = target.health().restUntilMicros();
    return unshifted == 0 ? 0 : options.shiftedMicros(unshifted);
  }

  /**
   * The broker time until which a message waits that has found its target busy; 0 for no wait. An
   * endpoint may refuse some messages for ever. So the wait outlasts the rest, and grows with the
   * outage, lest a few of them take turns at its one call. Without an outage the target had only
   * too many calls, and the message waits only if it has been open for a while.
   *
   * @param holdsUpOthers other messages of its partition could go first
   */
  public static long yieldUntilMicros(
      QueueOptions options,
      TargetBackoff backoff,
      long openedAtMicros,
      boolean holdsUpOthers,
      long nowMicros) {
    long restUntil = restUntilMicros(options);
    if (restUntil <= nowMicros || restUntil == Long.MAX_VALUE) {
      return 0;
    }
    var outage = options.target().health().outage();
    if (outage == null) {
      return nowMicros - openedAtMicros < BUSY_REST_MICROS ? 0 : restUntil + YIELD_MICROS;
    }
    if (!holdsUpOthers) {
      return 0;
    }
    long outageMicros =
        backoff == TargetBackoff.DEVELOPMENT
            ? 0
            : nowMicros - options.shiftedMicros(outage.sinceMicros());
    return restUntil + Math.min(BUSY_REST_MICROS + outageMicros, REST_MICROS_MAX);
  }

  /**
   * Whether a failed call uses no retry of its message. In development, a target that is slowed by
   * gateway errors is called far more often than in production, and a night of such calls would
   * turn its backlog into dead letters. Applying the call's outcome never turns true into false.
   *
   * @param target null for none
   * @param call null for a worker's acknowledgement
   */
  public static boolean usesNoRetry(Target target, TargetBackoff backoff, TargetCall call) {
    if (backoff != TargetBackoff.DEVELOPMENT || target == null || call == null) {
      return false;
    }
    var outage = target.health().outage();
    return (call.outcome() == Outcome.GATEWAY || call.outcome() == Outcome.TIMEOUT)
        && outage != null
        && outage.messages() >= SLOWED_FROM_MESSAGES;
  }

  private static boolean isBusy(LastError error) {
    return error != null && error.kind().equals(Outcome.BUSY.word());
  }

  /**
   * How many more calls a queue's target may get at a broker time.
   *
   * @param cut those of the leased messages whose calls were cut
   */
  public static int slots(QueueOptions options, int leased, int cut, long micros) {
    long restUntil = restUntilMicros(options);
    if (restUntil > micros) {
      return 0;
    }
    var target = options.target();
    boolean triesOneMore =
        micros - restUntil >= BUSY_REST_MICROS && !isSlowed(target.health().outage());
    int ofTenant = slotsLeft(target.settings().concurrency(), leased, cut);
    return Math.clamp(callsMax(target) + (triesOneMore ? 1 : 0) - (leased - cut), 0, ofTenant);
  }

  /**
   * The broker time from which a queue's target has a slot; {@code Long.MAX_VALUE} if it is stopped
   * or a call must end first.
   */
  public static long firstSlotMicros(QueueOptions options, int leased, int cut) {
    long restUntil = restUntilMicros(options);
    if (restUntil == Long.MAX_VALUE || slots(options, leased, cut, restUntil) > 0) {
      return restUntil;
    }
    long later = restUntil + BUSY_REST_MICROS;
    return slots(options, leased, cut, later) > 0 ? later : Long.MAX_VALUE;
  }

  /**
   * How many more messages may be leased under a tenant's limit on concurrency. A call that a
   * stopping proxy has cut frees its slot, so that the other messages go on. But its handler may
   * still run, and a limit of 1 promises that no two run at once.
   *
   * @param cut those of the leased messages whose calls were cut
   */
  public static int slotsLeft(int limit, int leased, int cut) {
    return Math.max(0, limit - (limit == 1 ? leased : leased - cut));
  }

  private static int callsMax(Target target) {
    int window = target.health().window();
    int concurrency = target.settings().concurrency();
    return window == 0 ? concurrency : Math.min(window, concurrency);
  }

  /**
   * The target after a call.
   *
   * @param isFirstAttempt the call was the first delivery of a message
   * @param otherCalls the target's calls that are still in flight
   * @param error null for none
   * @param now unshifted, as the target's times are
   */
  public static Target after(
      Target target,
      TargetBackoff backoff,
      TargetCall call,
      boolean isFirstAttempt,
      int otherCalls,
      String error,
      long now) {
    var before = target.health();
    boolean wasOneTooMany = asksForFewerCalls(call) && otherCalls > 0 && !isSlowed(before.outage());
    var outage =
        wasOneTooMany
            ? before.outage()
            : outageAfter(before.outage(), call.outcome(), isFirstAttempt, now);
    var stopped = stoppedBecause(before, backoff, call.outcome(), outage, now);
    long restMicros = restMicros(backoff, call, outage, now);
    long since = before.sinceMicros();
    if (before.stoppedBecause() == null
        && (stopped != null || isFailing(outage) != isFailing(before.outage()))) {
      since = stopped == null && outage != null ? outage.sinceMicros() : now;
    }
    var health =
        new Health(
            since,
            stopped,
            outage,
            Math.max(before.restUntilMicros(), restMicros == 0 ? 0 : now + restMicros),
            isSlowed(outage) ? 1 : window(target, call, otherCalls, now),
            lastError(before.lastError(), call.outcome(), error, now));
    boolean consented = target.consented() || call.outcome() == Outcome.CONSENTED;
    return new Target(target.settings(), target.revision(), consented, health);
  }

  private static boolean asksForFewerCalls(TargetCall call) {
    return call.outcome() == Outcome.BUSY && call.restSeconds() == 0;
  }

  private static Outage outageAfter(
      Outage before, Outcome outcome, boolean isFirstAttempt, long now) {
    return switch (outcome) {
      case NONE, CUT, GONE -> before;
      case COMPLETED, POSTPONED, CONSENTED, FAILED -> null;
      case TIMEOUT -> withoutRefusals(before);
      case UNSENT, NO_CONSENT, BUSY, UNREADABLE -> longer(before, 1, 0, now);
      case GATEWAY -> longer(withoutRefusals(before), 0, isFirstAttempt ? 1 : 0, now);
    };
  }

  /** The endpoint takes calls again, so what fails from now on may be the messages' fault. */
  private static Outage withoutRefusals(Outage before) {
    return before == null
        ? null
        : new Outage(before.sinceMicros(), before.calls(), 0, before.messages());
  }

  private static Outage longer(Outage before, int refusals, int messages, long now) {
    return before == null
        ? new Outage(now, 1, refusals, messages)
        : new Outage(
            before.sinceMicros(),
            before.calls() + 1,
            before.refusals() + refusals,
            before.messages() + messages);
  }

  private static String stoppedBecause(
      Health before, TargetBackoff backoff, Outcome outcome, Outage outage, long now) {
    if (before.stoppedBecause() != null) {
      return before.stoppedBecause();
    }
    if (outcome == Outcome.GONE) {
      return STOPPED_GONE;
    }
    boolean isHopeless =
        backoff == TargetBackoff.PRODUCTION
            && outage != null
            && outage.calls() >= STOPPED_FROM_CALLS
            && now - outage.sinceMicros() >= STOPPED_AFTER_MICROS;
    return isHopeless ? STOPPED_UNREACHABLE : null;
  }

  private static long restMicros(TargetBackoff backoff, TargetCall call, Outage outage, long now) {
    long asked = call.outcome() == Outcome.BUSY ? call.restSeconds() * SECOND_MICROS : 0;
    long micros = 0;
    if (asksForFewerCalls(call)) {
      int doublings = outage == null ? 0 : Math.max(0, outage.refusals() - 1);
      micros = isSlowed(outage) ? BUSY_REST_MICROS : BRIEF_REST_MICROS << doublings;
    }
    if (isSlowed(outage)) {
      long part = (now - outage.sinceMicros()) / OUTAGE_PER_REST;
      micros = Math.max(micros, Math.max(SECOND_MICROS, part));
    }
    if (backoff == TargetBackoff.DEVELOPMENT) {
      micros = Math.min(micros, DEVELOPMENT_REST_MICROS_MAX);
    }
    return Math.min(Math.max(asked, micros), REST_MICROS_MAX);
  }

  /** The window of a target that is not slowed. One stray 429 at most halves it. */
  private static int window(Target target, TargetCall call, int otherCalls, long now) {
    if (asksForFewerCalls(call)) {
      int callsMax = callsMax(target);
      return Math.clamp(otherCalls, Math.max(1, callsMax / 2), callsMax);
    }
    int before = target.health().window();
    var error = target.health().lastError();
    if (isBusy(error) && now - error.atMicros() < NO_GROWTH_MICROS) {
      return before;
    }
    return before > 0 && before + 1 < target.settings().concurrency() ? before + 1 : 0;
  }

  /** An error replaces one of its kind only once a second, since each change writes a row. */
  private static LastError lastError(LastError before, Outcome outcome, String error, long now) {
    boolean isError =
        !outcome.isHandled() && outcome != Outcome.CONSENTED && outcome != Outcome.NONE;
    boolean isRepeated =
        before != null
            && before.kind().equals(outcome.word())
            && now - before.atMicros() < SECOND_MICROS;
    return isError && !isRepeated ? new LastError(now, outcome.word(), storable(error)) : before;
  }

  /**
   * The start of a text, without the characters that PostgreSQL's JSON or a terminal can't take.
   */
  private static String storable(String text) {
    var kept = new StringBuilder();
    (text == null ? "" : text)
        .codePoints()
        .limit(Target.ERROR_CHARS_MAX)
        .map(
            c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE ? ' ' : c)
        .forEach(kept::appendCodePoint);
    return kept.toString();
  }

  /**
   * How long a message waits after its n-th call has failed: the queue's backoff, with jitter that
   * spreads the retries of messages that failed together.
   *
   * @param seed determines the jitter
   */
  public static long backoffMs(QueueOptions options, int deliveries, long seed) {
    long ms = options.retryDelayMs(deliveries);
    return ms + (long) (ms * JITTER * new SplittableRandom(seed).nextDouble());
  }
}
