package dev.queencell.client.spring;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** Collects what a class logs, until it is closed. */
final class Log implements AutoCloseable {
  private final ListAppender<ILoggingEvent> events = new ListAppender<>();
  private final Logger logger;

  Log(Class<?> source) {
    events.list = new CopyOnWriteArrayList<>();
    events.start();
    logger = (Logger) LoggerFactory.getLogger(source);
    logger.addAppender(events);
  }

  String text() {
    return String.join("\n", events.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
  }

  @Override
  public void close() {
    logger.detachAppender(events);
  }
}
