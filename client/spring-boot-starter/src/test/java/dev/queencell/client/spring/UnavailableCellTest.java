package dev.queencell.client.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.queencell.client.DeliveryMode;
import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenStatusException;
import dev.queencell.client.QueueOptions;
import dev.queencell.client.SendException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;

/** Tests a Spring application whose queue server rejects its first requests. */
@Timeout(120)
class UnavailableCellTest {
  static class Jobs {
    @Bean
    static QueenQueue jobs() {
      return new QueenQueue("jobs", QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED));
    }

    @QueenListener(queue = "jobs")
    void work(String job) {}
  }

  private final AnnotationConfigApplicationContext application =
      new AnnotationConfigApplicationContext();

  /** The calls after {@code /api/v1/}, without the refused declarations. */
  private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

  private final AtomicInteger pushes = new AtomicInteger();
  private volatile int configureStatus = 503;
  private HttpServer cell;

  @BeforeEach
  void startCell() throws IOException {
    cell = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    cell.createContext("/api/v1/", this::respond);
    cell.start();
    Map<String, Object> url =
        Map.of("queen.url", "http://127.0.0.1:" + cell.getAddress().getPort());
    application.getEnvironment().getPropertySources().addFirst(new MapPropertySource("url", url));
    application.register(QueenAutoConfiguration.class, Jobs.class);
  }

  @AfterEach
  void stopCell() {
    application.close();
    cell.stop(0);
  }

  private void respond(HttpExchange exchange) throws IOException {
    var call = exchange.getRequestURI().getPath().split("/", -1)[3];
    int status =
        switch (call) {
          case "configure" -> configureStatus;
          case "push" -> pushes.incrementAndGet() == 1 ? 429 : 201;
          default -> 429;
        };
    if (status == 200 || !call.equals("configure")) {
      calls.add(call);
    }
    var body = (status == 201 ? "[{\"status\":\"queued\"}]" : "{}").getBytes(UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Test
  void itStartsAndItsListenerAndSendsWaitUntilTheQueueIsDeclared() throws Exception {
    application.refresh();
    var health = application.getBean(HealthIndicator.class).health();
    assertTrue(health.getDetails().get("error").toString().contains("503"), health::toString);
    var template = application.getBean(QueenTemplate.class);
    var late = template.message("jobs", "late");
    assertFalse(
        assertThrows(SendException.class, () -> template.send(late, Duration.ofMillis(10)))
            .outcomeUnknown());
    var sent = CompletableFuture.supplyAsync(() -> template.send("jobs", "job"));
    configureStatus = 200;
    assertEquals(PushStatus.QUEUED, sent.get().status());
    assertEquals("configure", calls.take());
    while (!calls.take().equals("pop")) {
      assertEquals(2, pushes.get());
    }
  }

  @Test
  void itStopsWithoutHavingReachedTheCell() {
    application.refresh();
    application.close();
    assertEquals(List.of(), List.copyOf(calls));
  }

  @Test
  void aRefusedDeclarationStopsTheStart() {
    configureStatus = 403;
    assertEquals(403, assertThrows(QueenStatusException.class, application::refresh).status());
  }
}
