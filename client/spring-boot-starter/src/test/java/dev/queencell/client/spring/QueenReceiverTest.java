package dev.queencell.client.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.standardwebhooks.Webhook;
import dev.queencell.client.PermanentFailureException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;

class QueenReceiverTest {
  private static final String SECRET = "whsec_" + Base64.getEncoder().encodeToString(new byte[32]);

  record Mail(String to) {}

  private static AnnotationConfigApplicationContext application(Map<String, Object> variables) {
    var application = new AnnotationConfigApplicationContext();
    application
        .getEnvironment()
        .getPropertySources()
        .addFirst(new SystemEnvironmentPropertySource("variables", variables));
    application
        .getEnvironment()
        .getPropertySources()
        .addLast(new MapPropertySource("url", Map.of("queen.url", "http://127.0.0.1:1")));
    application.register(QueenAutoConfiguration.class);
    application.refresh();
    return application;
  }

  /** Spring gives a request without content a null body. */
  private static HttpEntity<byte[]> call(String body, Map<String, String> more) throws Exception {
    long now = Instant.now().getEpochSecond();
    var headers = new HttpHeaders();
    headers.setAll(more);
    headers.set("webhook-id", "m1");
    headers.set("webhook-timestamp", Long.toString(now));
    headers.set("webhook-signature", new Webhook(SECRET).sign("m1", now, body));
    return new HttpEntity<>(body.isEmpty() ? null : body.getBytes(UTF_8), headers);
  }

  @Test
  void aSecretInTheEnvironmentGivesControllersAReceiver() throws Exception {
    try (var application = application(Map.of("QUEEN_TARGET_SECRET", SECRET))) {
      var receiver = application.getBean(QueenReceiver.class);
      var sent = new ArrayList<Mail>();
      var mails = new ParameterizedTypeReference<List<Mail>>() {};
      var done =
          receiver.receive(
              call("[{\"to\":\"ann\"}]", Map.of()), mails, job -> sent.addAll(job.payload()));
      assertEquals(204, done.getStatusCode().value());

      var challenge = call("{}", Map.of("queen-challenge", "c0de"));
      var echo = receiver.receive(challenge, Mail.class, job -> sent.add(job.payload()));
      assertEquals("c0de", echo.getHeaders().getFirst("queen-challenge"));
      assertEquals(List.of(new Mail("ann")), sent);

      var failed =
          receiver.receive(
              call("{}", Map.of()),
              Mail.class,
              _ -> {
                throw new PermanentFailureException("<b>no address");
              });
      assertEquals("abort-message", failed.getHeaders().getFirst("webhook-delivery"));
      assertEquals("text/plain;charset=UTF-8", failed.getHeaders().getFirst("Content-Type"));
    }
  }

  @Test
  void withoutASecretThereIsNoReceiver() {
    try (var application = application(Map.of())) {
      assertNull(application.getBeanProvider(QueenReceiver.class).getIfAvailable());
    }
  }
}
