package dev.queencell.client.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.Caller;
import dev.queencell.client.Codec;
import dev.queencell.client.Cron;
import dev.queencell.client.DeliveryMode;
import dev.queencell.client.Message;
import dev.queencell.client.NewMessage;
import dev.queencell.client.PopRequest;
import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenTransport;
import dev.queencell.client.QueueOptions;
import dev.queencell.client.junit.QueenTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextException;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** Tests a Spring Boot application that uses the starter, as the application's authors would. */
@Timeout(120)
@QueenTest
@SpringJUnitConfig({QueenAutoConfiguration.class, StarterIT.Shop.class})
class StarterIT {
  record Order(int number) {}

  static class Shop {
    final BlockingQueue<Object> seen = new LinkedBlockingQueue<>();
    final CountDownLatch mayFinish = new CountDownLatch(1);

    @QueenListener(queue = "${shop.queue:orders}", group = "billing")
    void bill(Message<List<Order>> message) {
      if (message.popped().deliveryAttempt() == 1) {
        throw new IllegalStateException("not yet");
      }
      seen.add(List.of(message.payload(), message.headers()));
    }

    @QueenListener(queue = "slow")
    void work(String text) throws InterruptedException {
      seen.add(text);
      mayFinish.await();
    }
  }

  static class Jobs {
    final CountDownLatch running = new CountDownLatch(3);

    @Bean
    static QueenQueue jobs() {
      return new QueenQueue("jobs", QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED));
    }

    @QueenListener(queue = "jobs", threads = "3")
    void work(String job) throws InterruptedException {
      running.countDown();
      running.await();
    }
  }

  record Invoice(String orderId, Long totalCents) {}

  static class Invoicing {
    final BlockingQueue<Invoice> mailed = new LinkedBlockingQueue<>();

    @Bean
    static JsonMapper mapper() {
      return JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .build();
    }

    @QueenListener(queue = "drafts")
    void bill(Message<Invoice> draft) {
      draft.complete(NewMessage.of("invoices", draft.payload()));
    }

    @QueenListener(queue = "invoices")
    void mail(Invoice invoice) {
      mailed.add(invoice);
    }
  }

  static class Faulty {
    @QueenListener(queue = "q")
    void takesNothing() {}
  }

  @Autowired Shop shop;
  @Autowired QueenTemplate template;
  @Autowired ApplicationContext application;

  @BeforeEach
  void theTenantIsFresh(QueenClient queen) {
    assertEquals(List.of(), queen.queues());
  }

  @Test
  void aListenerGetsWhatTheTemplateSentAndAgainAfterItThrew() throws InterruptedException {
    var orders = List.of(new Order(7));
    template.send(template.message("orders", orders).header("type", "paid"));
    assertEquals(List.of(orders, Map.of("type", "paid")), shop.seen.take());
  }

  @Test
  void everySendAndFollowUpIsWrittenByTheApplicationsMapper() throws InterruptedException {
    try (var own = new AnnotationConfigApplicationContext()) {
      own.getEnvironment().merge((ConfigurableEnvironment) application.getEnvironment());
      own.register(Invoicing.class, QueenAutoConfiguration.class);
      own.refresh();
      var invoice = new Invoice("A-1", 1999L);
      var draft = NewMessage.of("drafts", invoice);
      var queen = own.getBean(QueenClient.class);
      own.getBean(QueenTemplate.class).send(draft);
      own.getBean(QueenTemplate.class).sendAll(List.of(draft));
      queen.send(draft);
      queen.sendAll(List.of(draft));
      for (int i = 0; i < 4; i++) {
        assertEquals(invoice, own.getBean(Invoicing.class).mailed.take());
      }
      var copies = new ArrayList<Invoice>();
      queen.drain("invoices", "copies", Invoice.class, job -> copies.add(job.payload()));
      assertEquals(Collections.nCopies(4, invoice), copies);
    }
  }

  @Test
  void aShutdownLetsTheHandlerFinishAndGivesTheRestBack(QueenClient queen)
      throws InterruptedException {
    template.send("slow", "first");
    template.send("slow", "second");
    assertEquals("first", shop.seen.take());
    var stopped = new CountDownLatch(1);
    application.getBean(QueenListeners.class).stop(stopped::countDown);
    assertFalse(stopped.getCount() == 0, "stopped while the handler works");
    shop.mayFinish.countDown();
    stopped.await();
    assertEquals(1, queen.pop(PopRequest.fromQueue("slow")).message(0).offset());
  }

  @Test
  void aJobThatOutlastsSpringsStopIsGivenBack(QueenClient queen) throws InterruptedException {
    application.getBean(QueenListeners.class).stop();
    try (var deployed = new AnnotationConfigApplicationContext()) {
      deployed.registerBean(QueenClient.class, () -> queen);
      deployed.registerBean(
          "lifecycleProcessor",
          DefaultLifecycleProcessor.class,
          () -> {
            var impatient = new DefaultLifecycleProcessor();
            impatient.setTimeoutPerShutdownPhase(1);
            return impatient;
          });
      deployed.register(QueenAutoConfiguration.class, Shop.class);
      deployed.refresh();
      template.send("slow", "export");
      assertEquals("export", deployed.getBean(Shop.class).seen.take());
    }
    var again = queen.pop(PopRequest.fromQueue("slow").waitUpTo(20_000));
    assertEquals(1, again.message(0).deliveryAttempt());
  }

  @Test
  void aDeclaredSharedQueueHasItsOnePartitionHandledSideBySide(QueenClient queen)
      throws InterruptedException {
    try (var jobs = new AnnotationConfigApplicationContext()) {
      jobs.registerBean(QueenClient.class, () -> queen);
      jobs.register(QueenAutoConfiguration.class, Jobs.class);
      jobs.refresh();
      List.of("a", "b", "c").forEach(job -> template.send("jobs", job));
      jobs.getBean(Jobs.class).running.await();
    }
    assertEquals(0, queen.depth("jobs", "").pending());
  }

  @Test
  void aDeclaredScheduleHasTheApplicationsPayloadAndKeepsItsTimeThroughADeployment(
      QueenClient queen) {
    var leapDay = new QueenSchedule("reports", "leap", Cron.of("0 3 29 2 *"), new Order(7));
    deploy(queen, leapDay);
    var first = queen.timers().getSchedule("reports", "leap").orElseThrow();
    deploy(queen, leapDay.partition("books").headers(Map.of("type", "report")));
    assertEquals(List.of(first), queen.timers().listSchedules("reports", null, 9).rows());
    var message = queen.timers().get("reports", "leap").orElseThrow();
    assertEquals("books {type=report}", message.partition() + " " + message.headers());
    assertEquals(
        "\"Order[number=7]\"",
        new String(Base64.getDecoder().decode(message.payload()), StandardCharsets.UTF_8));

    var twice = assertThrows(IllegalStateException.class, () -> deploy(queen, leapDay, leapDay));
    assertEquals(
        "the schedule 'leap' of the queue 'reports' is declared twice", twice.getMessage());
    var wrong = new QueenSchedule("reports", "wrong", Cron.of("daily"), "text");
    var refused = assertThrows(IllegalStateException.class, () -> deploy(queen, wrong));
    assertTrue(refused.getMessage().matches(".*'wrong'.*five fields.*"), refused.getMessage());
  }

  /** Starts and stops an application that has these beans, and writes objects as their texts. */
  private static void deploy(QueenClient queen, QueenSchedule... schedules) {
    PayloadCodecs asText =
        type -> Codec.of(value -> Codec.TEXT.encode(value.toString()), json -> json);
    try (var deployed = new AnnotationConfigApplicationContext()) {
      deployed.registerBean(QueenClient.class, () -> queen);
      deployed.registerBean(PayloadCodecs.class, () -> asText);
      for (int i = 0; i < schedules.length; i++) {
        var schedule = schedules[i];
        deployed.registerBean("schedule" + i, QueenSchedule.class, () -> schedule);
      }
      deployed.register(QueenAutoConfiguration.class);
      deployed.refresh();
    }
  }

  @Test
  void healthIsUpWhileTheBrokerResponds() {
    var health = application.getBean(HealthIndicator.class).health();
    assertEquals("UP {listeners=2}", health.getStatus() + " " + health.getDetails());
    try (var transport =
        new QueenTransport(application.getBean(QueenProperties.class).url().resolve("/nowhere"))) {
      var lost = transport.client(Caller.ANONYMOUS);
      var down = new HealthCheck(lost, application.getBean(QueenListeners.class)).health();
      assertEquals("DOWN", down.getStatus().getCode());
    }
  }

  @Test
  void healthIsDownBeforeTheClientsTimeoutWhileTheCellIsSilent() throws IOException {
    var patient = new QueenTransport.Options(1, 600_000, 600_000);
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var transport =
            new QueenTransport(
                URI.create("http://127.0.0.1:" + silent.getLocalPort()), patient, List.of())) {
      var listeners = application.getBean(QueenListeners.class);
      var health = new HealthCheck(transport.client(Caller.ANONYMOUS), listeners).health();
      assertEquals(
          "DOWN the cell has not responded within 3 s",
          health.getStatus() + " " + health.getDetails().get("error"));
      try (var abandoned = silent.accept()) {
        var request = abandoned.getInputStream().readAllBytes();
        assertTrue(new String(request, StandardCharsets.UTF_8).startsWith("GET /health"));
      }
    }
  }

  @Test
  void aMethodThatCannotListenStopsTheStart(QueenClient queen) {
    try (var faulty = new AnnotationConfigApplicationContext()) {
      faulty.registerBean(QueenClient.class, () -> queen);
      faulty.register(QueenAutoConfiguration.class, Faulty.class);
      var failure = assertThrows(ApplicationContextException.class, faulty::refresh);
      assertTrue(failure.getCause().getMessage().contains("takesNothing"));
    }
  }

  @Test
  void aMissingUrlStopsTheStart() {
    var failure =
        assertThrows(
            RuntimeException.class,
            () -> new AnnotationConfigApplicationContext(QueenAutoConfiguration.class));
    assertTrue(failure.getMessage().contains("queen.url is not set"), failure::toString);
  }
}
