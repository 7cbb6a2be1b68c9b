package dev.queencell.proxy.features.targets;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.http.Status;
import dev.queencell.platform.Json;
import dev.queencell.platform.Numbers;
import dev.queencell.platform.share.LongWork;
import dev.queencell.proxy.egress.Endpoints;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.hc.client5.http.utils.DateUtils;
import tools.jackson.databind.node.ObjectNode;

/**
 * What the end of a call means for its message and for its target.
 *
 * @param restSeconds what a busy target has asked for; else 0
 * @param retryDelayMs replaces the queue's backoff, or is the wait of a postponement; -1 for none
 * @param error for the tenant to read; null for a success
 */
record CallVerdict(Outcome outcome, Fate fate, int restSeconds, int retryDelayMs, String error) {
  /** What becomes of the message. */
  enum Fate {
    COMPLETED,
    /** Is delivered again, and uses no retry. */
    GIVEN_BACK,
    /** The same, after a wait. */
    POSTPONED,
    FAILED,
    DEAD_LETTER
  }

  static final CallVerdict UNDECRYPTABLE =
      new CallVerdict(Outcome.NONE, Fate.FAILED, "the cell has no key that decrypts this message");

  private static final CallVerdict NOT_CALLED =
      new CallVerdict(Outcome.NONE, Fate.GIVEN_BACK, null);

  private static final int GONE = 410;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int BAD_GATEWAY = 502;
  private static final int UNAVAILABLE = 503;
  private static final int GATEWAY_TIMEOUT = 504;

  /** Cloudflare responds with these where other gateways respond with 502 or 504. */
  private static final int CLOUDFLARE_FIRST = 520;

  private static final int CLOUDFLARE_LAST = 530;

  private static final int EXCERPT_CHARS_MAX = 300;

  /** A shorter part of a header or a query would hide ordinary words too. */
  private static final int SECRET_CHARS_MIN = 8;

  private static final Pattern SEPARATORS = Pattern.compile("[ &=;,]");
  private static final Pattern USER_OR_QUERY = Pattern.compile("(?<=//)[^/?#]*@|[?#].*");
  private static final Pattern BLANKS = Pattern.compile("[\\s\\p{Cc}]+");

  CallVerdict(Outcome outcome, Fate fate, String error) {
    this(outcome, fate, 0, -1, error);
  }

  static CallVerdict of(Endpoints.Result result, DueTarget target, Instant now) {
    return switch (result) {
      case Endpoints.Untried() -> NOT_CALLED;
      case Endpoints.Unsent(var reason) -> new CallVerdict(Outcome.UNSENT, Fate.GIVEN_BACK, reason);
      case Endpoints.Cut(long leftMs) ->
          new CallVerdict(Outcome.CUT, Fate.GIVEN_BACK, 0, Math.toIntExact(leftMs), null);
      case Endpoints.Unanswered(var reason) ->
          new CallVerdict(Outcome.TIMEOUT, Fate.FAILED, reason);
      case Endpoints.Dropped(var reason) -> new CallVerdict(Outcome.GATEWAY, Fate.FAILED, reason);
      case Endpoints.Response response when Status.isSuccess(response.status()) ->
          new CallVerdict(Outcome.COMPLETED, Fate.COMPLETED, null);
      case Endpoints.Response response -> ofRefusal(response, describe(response, target), now);
    };
  }

  /** Quotes no response: a URL that has not consented may be a third party's. */
  static CallVerdict ofChallenge(Endpoints.Result result, String nonce, Instant now) {
    return switch (result) {
      case Endpoints.Untried() -> NOT_CALLED;
      case Endpoints.Unsent(var reason) -> new CallVerdict(Outcome.UNSENT, Fate.GIVEN_BACK, reason);
      case Endpoints.Cut _ -> NOT_CALLED;
      case Endpoints.Unanswered(var reason) ->
          new CallVerdict(Outcome.NO_CONSENT, Fate.GIVEN_BACK, "the challenge got " + reason);
      case Endpoints.Dropped(var reason) ->
          new CallVerdict(Outcome.NO_CONSENT, Fate.GIVEN_BACK, "the challenge failed: " + reason);
      case Endpoints.Response response -> {
        if (Status.isSuccess(response.status())
            && nonce.equals(response.header(SignedCall.CHALLENGE))) {
          yield new CallVerdict(Outcome.CONSENTED, Fate.GIVEN_BACK, null);
        }
        var error =
            "the challenge got HTTP %d; %s"
                .formatted(response.status(), likelyCause(response.status()));
        var refusal = ofRefusal(response, error, now);
        yield refusal.fate == Fate.GIVEN_BACK
            ? refusal
            : new CallVerdict(Outcome.NO_CONSENT, Fate.GIVEN_BACK, error);
      }
    };
  }

  /** A new target's first call is its challenge, so that is where a mistake in its setup shows. */
  private static String likelyCause(int status) {
    return switch (status) {
      case 401, 403 -> "the endpoint may have another secret, or require a login";
      case 404, 405 -> "the URL may not be that of the receiver's POST route";
      case 301, 302, 303, 307, 308 -> "redirects are not followed, so give the final URL";
      default -> "it needs a 2xx that repeats the header " + SignedCall.CHALLENGE;
    };
  }

  private static CallVerdict ofRefusal(Endpoints.Response response, String error, Instant now) {
    int status = response.status();
    var retryAfter = response.header("Retry-After");
    if (status == TOO_MANY_REQUESTS || (status == UNAVAILABLE && retryAfter != null)) {
      return new CallVerdict(
          Outcome.BUSY, Fate.GIVEN_BACK, restSeconds(retryAfter, now), -1, error);
    }
    if (status == GONE) {
      return new CallVerdict(Outcome.GONE, Fate.GIVEN_BACK, error);
    }
    boolean isGateway =
        (status >= BAD_GATEWAY && status <= GATEWAY_TIMEOUT)
            || (status >= CLOUDFLARE_FIRST && status <= CLOUDFLARE_LAST);
    boolean aborts = "abort-message".equalsIgnoreCase(response.header("webhook-delivery"));
    int postponeMs = millis(roundedUp(response.header("queen-postpone"), 0));
    if (postponeMs >= 0 && !aborts) {
      return new CallVerdict(Outcome.POSTPONED, Fate.POSTPONED, 0, postponeMs, null);
    }
    return new CallVerdict(
        isGateway ? Outcome.GATEWAY : Outcome.FAILED,
        aborts ? Fate.DEAD_LETTER : Fate.FAILED,
        0,
        millis(seconds(response.header("queen-retry-after"))),
        error);
  }

  /** {@code Retry-After} is seconds or a date. 0 stands for none, so "at once" is a second. */
  private static int restSeconds(String retryAfter, Instant now) {
    long seconds = Math.max(seconds(retryAfter), roundedUp(retryAfter, 1));
    if (seconds < 0) {
      var date = retryAfter == null ? null : DateUtils.parseStandardDate(retryAfter);
      if (date == null) {
        return 0;
      }
      seconds = Duration.between(now, date).toSeconds() + 1;
    }
    return Math.clamp(seconds, 1, Integer.MAX_VALUE);
  }

  /** A header's seconds in milliseconds; -1 stays -1. */
  private static int millis(long seconds) {
    return Math.clamp(1_000 * seconds, -1, Integer.MAX_VALUE);
  }

  /** Seconds that may have a fraction; -1 for no number, and for one below a minimum. */
  private static int roundedUp(String text, int min) {
    double seconds = Numbers.parseDecimal(text).orElse(-1);
    return seconds < min ? -1 : (int) Math.ceil(seconds);
  }

  /** -1 for no text, and for one that is no whole number. */
  private static long seconds(String text) {
    long seconds = text == null ? -1 : Numbers.parse(text, 0, Long.MAX_VALUE).orElse(-1);
    return Math.min(seconds, Integer.MAX_VALUE);
  }

  /**
   * The status, and the start of the body or where a redirect leads. An error page may quote the
   * request, with its secrets, and a redirect's query may hold a login's token.
   */
  private static String describe(Endpoints.Response response, DueTarget target) {
    var location = response.status() / 100 == 3 ? response.header("Location") : null;
    var text =
        location == null
            ? response.text()
            : "redirects to " + USER_OR_QUERY.matcher(location).replaceAll("");
    text = hidden(text, secrets(target));
    text = BLANKS.matcher(text).replaceAll(" ").strip();
    if (text.codePointCount(0, text.length()) > EXCERPT_CHARS_MAX) {
      text = text.substring(0, text.offsetByCodePoints(0, EXCERPT_CHARS_MAX)) + "…";
    }
    return "HTTP " + response.status() + (text.isEmpty() ? "" : ": " + text);
  }

  private static String hidden(String text, List<String> secrets) {
    return LongWork.scan(
        (long) text.length() * secrets.size(),
        () -> {
          var shown = text;
          for (var secret : secrets) {
            shown = shown.replace(secret, "[hidden]");
          }
          return shown;
        });
  }

  /** The secrets as a page may spell them, the longest first. JSON may escape a slash. */
  private static List<String> secrets(DueTarget target) {
    var query = Stream.ofNullable(URI.create(target.url()).getRawQuery());
    return Stream.of(target.secrets().stream(), target.headers().values().stream(), query)
        .flatMap(wholes -> wholes)
        .flatMap(whole -> Stream.concat(Stream.of(whole), SEPARATORS.splitAsStream(whole)))
        .flatMap(raw -> Stream.of(raw, decoded(raw), decoded(raw.replace("+", "%2B"))))
        .filter(secret -> secret.length() >= SECRET_CHARS_MIN)
        .flatMap(secret -> Stream.of(secret, secret.replace("/", "\\/")))
        .distinct()
        .sorted(Comparator.comparingInt(String::length).reversed())
        .toList();
  }

  private static String decoded(String raw) {
    try {
      return URLDecoder.decode(raw, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      // A header need not be percent-encoded.
      return raw;
    }
  }

  TargetCall call(DueTarget target) {
    return new TargetCall(target.revision(), outcome, restSeconds);
  }

  ObjectNode acknowledgement(Job job) {
    ObjectNode json = job.identify(Json.object());
    switch (fate) {
      case COMPLETED -> json.put("status", "completed");
      case GIVEN_BACK -> json.put("status", "retry").put("giveBack", true);
      case POSTPONED -> json.put("status", "retry").put("postponeMs", retryDelayMs);
      case FAILED -> json.put("status", "failed");
      case DEAD_LETTER -> json.put("status", "dlq");
    }
    if (retryDelayMs >= 0) {
      json.put("retryDelay", retryDelayMs);
    }
    return error == null ? json : json.put("error", error);
  }
}
