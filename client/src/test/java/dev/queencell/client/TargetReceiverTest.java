package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.standardwebhooks.Webhook;
import dev.queencell.client.TargetReceiver.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the receiver with calls that the Standard Webhooks library has signed. */
class TargetReceiverTest {
  private static final String OLD = secret("o");
  private static final String NEW = secret("n");
  private static final String OTHER = secret("x");
  private static final String PAYLOAD = "\"grüß dich\"";

  private final TargetReceiver receiver = new TargetReceiver(OLD + ", " + NEW);
  private final List<Message<String>> handled = new ArrayList<>();

  private static String secret(String letter) {
    return "whsec_" + Base64.getEncoder().encodeToString(letter.repeat(32).getBytes(UTF_8));
  }

  private static Map<String, List<String>> signed(String body, long ageSeconds, String... secrets)
      throws Exception {
    long stamp = Instant.now().getEpochSecond() - ageSeconds;
    var signatures = new ArrayList<String>();
    for (var secret : secrets) {
      signatures.add(new Webhook(secret).sign("m1", stamp, body));
    }
    return new HashMap<>(
        Map.of(
            "Webhook-Id", List.of("m1"),
            "Webhook-Timestamp", List.of(Long.toString(stamp)),
            "Webhook-Signature", List.of(String.join(" ", signatures))));
  }

  private Response receive(Map<String, List<String>> headers, String body) {
    return receiver.receive(headers, body.getBytes(UTF_8), Codec.TEXT, handled::add);
  }

  private Response failWith(RuntimeException thrown) throws Exception {
    Message.Handler<String> failing =
        _ -> {
          throw thrown;
        };
    return receiver.receive(signed(PAYLOAD, 0, NEW), PAYLOAD.getBytes(UTF_8), Codec.TEXT, failing);
  }

  @Test
  void theHandlerGetsTheMessageAsAWorkerWould() throws Exception {
    var headers = signed(PAYLOAD, 0, OTHER, NEW);
    Map.of(
            "queen-queue", "mail%2Fout",
            "queen-partition", "caf%C3%A9%20%2B%22",
            "queen-transaction-id", "order-7",
            "queen-attempt", "3",
            "queen-last-attempt", "true",
            "Queen-Header-Reply--54o", "100%25",
            "queen-header-a--2d-b", "")
        .forEach((name, value) -> headers.put(name, List.of(value)));
    assertEquals(new Response(204, Map.of(), ""), receive(headers, PAYLOAD));
    var job = handled.getFirst();
    assertEquals(
        List.of("grüß dich", "mail/out", "café +\"", "order-7", "m1", 3),
        List.of(
            job.payload(),
            job.queue(),
            job.partition(),
            job.transactionId(),
            job.popped().id(),
            job.popped().deliveryAttempt()));
    assertEquals(Map.of("replyTo", "100%", "a--b", ""), job.headers());
    receive(signed(PAYLOAD, 0, NEW), PAYLOAD);
    assertEquals(List.of(true, false), handled.stream().map(Message::lastAttempt).toList());
  }

  @Test
  void aCallThatIsUnsignedChangedOldOrFromTheFutureReachesNoHandler() throws Exception {
    var otherId = signed(PAYLOAD, 0, OLD);
    otherId.put("Webhook-Id", List.of("m2"));
    for (var headers :
        List.of(
            Map.<String, List<String>>of(),
            otherId,
            signed(PAYLOAD, 0, OTHER),
            signed(PAYLOAD + " ", 0, OLD),
            signed(PAYLOAD, 301, OLD),
            signed(PAYLOAD, -3_600, OLD))) {
      assertEquals(401, receive(headers, PAYLOAD).status(), headers::toString);
    }
    assertEquals(List.of(), handled);
    assertEquals(204, receive(signed(PAYLOAD, 0, OLD), PAYLOAD).status());
  }

  @Test
  void onlyASignedChallengeIsEchoed() throws Exception {
    var own = signed("{}", 0, NEW);
    var strangers = signed("{}", 0, OTHER);
    List.of(own, strangers).forEach(headers -> headers.put("queen-challenge", List.of("c0de")));
    assertEquals(new Response(204, Map.of("queen-challenge", "c0de"), ""), receive(own, "{}"));
    assertEquals(Map.of(), receive(strangers, "{}").headers());
    assertEquals(List.of(), handled);
  }

  @Test
  void anExceptionBecomesTheResponseWithTheSameEffect() throws Exception {
    var declined = new IllegalStateException("declined");
    assertEquals(new Response(500, Map.of(), declined.toString()), failWith(declined));
    assertEquals(
        new Response(422, Map.of("webhook-delivery", "abort-message"), declined.toString()),
        failWith(new PermanentFailureException(declined)));
    var later = new RetryLaterException(Duration.ofMillis(1_001), "busy");
    assertEquals(
        new Response(500, Map.of("queen-retry-after", "2"), later.toString()), failWith(later));
    assertEquals(
        new Response(500, Map.of("queen-postpone", "1"), ""),
        failWith(new CompletionException(new PostponeException(Duration.ZERO))));
  }

  @Test
  void aHandlerThatReturnsInterruptedPostponesItsJob() throws Exception {
    var response =
        receiver.receive(
            signed("1", 0, NEW),
            "1".getBytes(UTF_8),
            Codec.TEXT,
            _ -> Thread.currentThread().interrupt());
    assertTrue(Thread.interrupted());
    assertEquals(new Response(500, Map.of("queen-postpone", "1"), ""), response);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{}", "1,\"id\":2"})
  void anUnreadablePayloadIsAnOrdinaryFailure(String body) throws Exception {
    var response =
        receiver.receive(
            signed(body, 0, NEW), body.getBytes(UTF_8), Codec.json(Integer.class), _ -> {});
    assertEquals(List.of(500, Map.of()), List.of(response.status(), response.headers()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "hunter2", "whsec_hunter2", ","})
  void aTextThatIsNoSecretIsRefusedWithoutBeingShown(String text) {
    var refusal = assertThrows(IllegalArgumentException.class, () -> new TargetReceiver(text));
    assertTrue(refusal.getMessage().contains("whsec_"));
    assertFalse(refusal.getMessage().contains("hunter2"));
  }
}
