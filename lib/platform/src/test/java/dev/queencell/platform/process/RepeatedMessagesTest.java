package dev.queencell.platform.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.encoder.EchoEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RepeatedMessagesTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final AtomicLong nanoTime = new AtomicLong();
  private final LoggerContext context = new LoggerContext();
  private final List<ILoggingEvent> shown = new ArrayList<>();

  RepeatedMessagesTest() {
    var appender = new RepeatedMessages(nanoTime::get);
    appender.setEncoder(
        new EchoEncoder<>() {
          @Override
          public byte[] encode(ILoggingEvent event) {
            shown.add(event);
            return new byte[0];
          }
        });
    context.setMDCAdapter(new LogbackMDCAdapter());
    appender.setContext(context);
    appender.start();
    context.getLogger("a").addAppender(appender);
  }

  private void complainFor(int seconds) {
    for (int i = 0; i < 4 * seconds; i++) {
      context.getLogger("a").warn("no database: {}", i);
      nanoTime.addAndGet(SECOND / 4);
    }
  }

  @Test
  void aComplaintThatRepeatsBecomesRarerAndReportsWhatWasLeftOut() {
    complainFor(30);
    var texts = shown.stream().map(ILoggingEvent::getFormattedMessage).toList();
    assertEquals(
        List.of(
            "no database: 0",
            "no database: 4 (3 similar messages were suppressed)",
            "no database: 12 (7 similar messages were suppressed)",
            "no database: 28 (15 similar messages were suppressed)",
            "no database: 60 (31 similar messages were suppressed)"),
        texts);
    complainFor(24 * 3600);
    assertTrue(shown.size() < 200, "lines of a day: " + shown.size());
  }

  @Test
  void otherTextsOtherLoggersAndNewsAreShown() {
    complainFor(1);
    context.getLogger("a").warn("something else");
    context.getLogger("a.b").warn("no database: {}", "b");
    for (int i = 0; i < 3; i++) {
      context.getLogger("a").info("news");
    }
    assertEquals(6, shown.size());
  }

  @Test
  void aCauseIsShownWithTheRepeatedMessage() {
    for (int i = 0; i < 9; i++) {
      context.getLogger("a").error("{} failed", "x", new IllegalStateException("why"));
      nanoTime.addAndGet(SECOND / 4);
    }
    var last = shown.getLast();
    assertEquals("x failed (3 similar messages were suppressed)", last.getFormattedMessage());
    assertEquals("why", last.getThrowableProxy().getMessage());
  }
}
