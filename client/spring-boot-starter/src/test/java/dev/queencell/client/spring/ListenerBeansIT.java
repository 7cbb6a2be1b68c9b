package dev.queencell.client.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import dev.queencell.client.QueueOptions;
import dev.queencell.client.junit.QueenTest;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.context.ApplicationContextException;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

/**
 * Tests which Spring beans' listener methods are started, and which make the application's startup
 * fail.
 */
@Timeout(120)
@QueenTest
class ListenerBeansIT {
  @Async
  @Retention(RetentionPolicy.RUNTIME)
  @interface Background {}

  @Retention(RetentionPolicy.RUNTIME)
  @interface Later {}

  static class OnMethod {
    @Async
    @QueenListener(queue = "q")
    void send(String mail) {}
  }

  @Async
  static class OnClass {
    @QueenListener(queue = "q")
    void send(String mail) {}
  }

  static class Inherited extends OnClass {}

  static class Composed {
    @Background
    @QueenListener(queue = "q")
    void send(String mail) {}
  }

  static class Custom {
    @Later
    @QueenListener(queue = "q")
    void send(String mail) {}
  }

  @EnableAsync(annotation = Later.class)
  static class LaterIsAsync {}

  interface Sender {}

  static class Service {}

  static class Mails extends Service implements Sender {
    final CountDownLatch sent = new CountDownLatch(1);

    @QueenListener(queue = "mails")
    void send(String mail) {
      sent.countDown();
    }

    @Later
    void report() {}
  }

  static class Declarations {
    @Bean
    Object hidden() {
      return new Mails();
    }

    @Bean
    QueenQueue declared() {
      return new QueenQueue("declared", QueueOptions.UNCHANGED.retryLimit(9));
    }

    @Bean
    @Lazy
    Runnable onDemand() {
      return () -> {};
    }
  }

  static class BySuperclass {
    @Bean
    Service hidden() {
      return new Mails() {};
    }

    @Bean
    Unused onDemand() {
      return new Unused();
    }
  }

  static class LazyByInterface {
    @Bean
    @Lazy
    Sender hidden() {
      return new Mails();
    }
  }

  static class Unused {}

  static class Hanging {
    final CountDownLatch calls = new CountDownLatch(2);

    @QueenListener(queue = "q", timeoutSeconds = 1)
    void send(String mail) throws InterruptedException {
      calls.countDown();
      calls.await();
    }
  }

  private static AnnotationConfigApplicationContext application(
      QueenClient queen, Class<?>... beans) {
    var application = new AnnotationConfigApplicationContext();
    application.registerBean(QueenClient.class, () -> queen);
    application.register(QueenAutoConfiguration.class);
    application.register(beans);
    return application;
  }

  @ParameterizedTest
  @ValueSource(
      classes = {OnMethod.class, OnClass.class, Inherited.class, Composed.class, Custom.class})
  void anAsynchronousListenerStopsTheStart(Class<?> listener, QueenClient queen) {
    try (var application = application(queen, LaterIsAsync.class, listener)) {
      var failure = assertThrows(ApplicationContextException.class, application::refresh);
      assertTrue(failure.getCause().getMessage().contains("@Async"), failure::toString);
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {Mails.class, Declarations.class, BySuperclass.class, LazyByInterface.class})
  void aListenerStartsUnderLazyInitialisation(Class<?> beans, QueenClient queen)
      throws InterruptedException {
    try (var application = application(queen, beans)) {
      application.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor());
      application.registerBean("unused", Unused.class);
      application.refresh();
      assertEquals(1, application.getBean(QueenListeners.class).loops().size());
      queen.send(NewMessage.of("mails", "welcome"));
      application.getBean(Mails.class).sent.await();
      assertFalse(application.getBeanFactory().containsSingleton("unused"));
      assertFalse(application.getBeanFactory().containsSingleton("onDemand"));
      if (beans == Declarations.class) {
        assertEquals(9, queen.queue("declared").options().get("retryLimit"));
      }
    }
  }

  @Test
  void aHungListenerIsRetriedAfterItsTimeLimit(QueenClient queen) throws InterruptedException {
    try (var application = application(queen, Hanging.class)) {
      application.refresh();
      queen.send(NewMessage.of("q", "welcome"));
      application.getBean(Hanging.class).calls.await();
    }
  }

  @Test
  void anAsynchronousMethodBesideAListenerIsAllowed(QueenClient queen) {
    try (var application = application(queen, LaterIsAsync.class, Mails.class)) {
      application.refresh();
      assertEquals(1, application.getBean(QueenListeners.class).loops().size());
    }
  }
}
