package dev.queencell.client;

import dev.queencell.client.internal.work.Causes;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the calls with which a cell delivers messages to a {@linkplain Targets target}, in any web
 * framework. It verifies a call's signature and time, answers the cell's challenge, and turns the
 * outcome of a handler into the response that has the same effect as in a {@link Consumption}.
 *
 * <p>The signature covers the payload and {@link PoppedMessage#id}, but no other field of the
 * message. Thread-safe.
 */
public final class TargetReceiver {
  private static final Logger LOG = LoggerFactory.getLogger(TargetReceiver.class);
  private static final String SECRET_PREFIX = "whsec_";
  private static final String CHALLENGE = "queen-challenge";
  private static final long CLOCKS_APART_SECONDS_MAX = 300;

  /**
   * The HTTP response to send.
   *
   * @param body plain text, which becomes the message's error; empty after a success
   */
  public record Response(int status, Map<String, String> headers, String body) {}

  private final List<SecretKey> keys;

  /**
   * A receiver that accepts calls with any of these secrets.
   *
   * @param secrets as in {@link QueueTarget#of}
   * @throws IllegalArgumentException for a text that is no secret
   */
  public TargetReceiver(String secrets) {
    keys = QueueTarget.secretsIn(secrets).stream().map(TargetReceiver::keyOf).toList();
  }

  private static SecretKey keyOf(String secret) {
    if (!secret.matches(SECRET_PREFIX + "[A-Za-z0-9+/]{32,}={0,2}")) {
      throw new IllegalArgumentException(
          "a target's secret is whsec_ and the Base64 of 24 to 64 random bytes");
    }
    var bytes = Base64.getDecoder().decode(secret.substring(SECRET_PREFIX.length()));
    return new SecretKeySpec(bytes, "HmacSHA256");
  }

  /**
   * Serves one call, and runs the handler on the calling thread. Its message has no lease, and the
   * offset 0.
   *
   * @param headers of the request, with names in any case
   * @param body the request's bytes as they came
   */
  public <T extends @Nullable Object> Response receive(
      Map<String, List<String>> headers, byte[] body, Codec<T> codec, Message.Handler<T> handler) {
    var call = new TargetCall(headers, body);
    if (keys.stream().noneMatch(call::isSignedWith)) {
      return new Response(401, Map.of(), "the signature is missing, or made with another secret");
    }
    if (!call.isWithin(CLOCKS_APART_SECONDS_MAX)) {
      return new Response(
          401, Map.of(), "the timestamp is over 5 minutes from the receiver's clock");
    }
    if (!call.header(CHALLENGE).isEmpty()) {
      return new Response(204, Map.of(CHALLENGE, call.header(CHALLENGE)), "");
    }
    try {
      var message = call.message();
      handler.handle(new Message<>(message.decode(codec), message));
      // A server that shuts down interrupts its handlers, and one that returns then is not done.
      return Thread.currentThread().isInterrupted()
          ? postponed(Duration.ofSeconds(1))
          : new Response(204, Map.of(), "");
    } catch (Exception e) {
      var thrown = Causes.unwrapped(e);
      if (thrown instanceof PostponeException postponement) {
        return postponed(postponement.delay());
      }
      LOG.warn(
          "job {} of queue {} failed on attempt {}",
          call.header("queen-transaction-id"),
          call.header("queen-queue"),
          call.header("queen-attempt"),
          thrown);
      return failure(thrown);
    }
  }

  private static Response postponed(Duration delay) {
    return new Response(500, Map.of("queen-postpone", wholeSeconds(delay)), "");
  }

  /** Not 429 or 503, which would slow the whole target. */
  private static Response failure(Throwable thrown) {
    var text = Causes.unmarked(thrown).toString();
    return switch (thrown) {
      case PermanentFailureException e ->
          new Response(422, Map.of("webhook-delivery", "abort-message"), text);
      case RetryLaterException e ->
          new Response(500, Map.of("queen-retry-after", wholeSeconds(e.delay())), text);
      default -> new Response(500, Map.of(), text);
    };
  }

  private static String wholeSeconds(Duration delay) {
    return Long.toString(
        Math.min(delay.toSeconds(), Integer.MAX_VALUE) + Integer.signum(delay.toNanosPart()));
  }
}
