package dev.queencell.client;

import dev.queencell.client.internal.http.Backoff;
import dev.queencell.client.internal.send.Dispatcher;
import dev.queencell.client.internal.send.PendingMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Implements the sends of a {@link QueenClient}. Single sends share the dispatcher. */
record ClientSender(ClientContext context, Dispatcher dispatcher, Duration patience)
    implements Sender {
  /** One push at a time, so that the sends that come meanwhile share the next. */
  private static final ProducerOptions OPTIONS =
      ProducerOptions.DEFAULTS.withLingerMs(0).withPushesMax(1);

  ClientSender(ClientContext context) {
    this(context, new Dispatcher(context.requests(), OPTIONS, true), Backoff.PATIENCE);
  }

  @Override
  public Receipt send(NewMessage message) {
    try {
      return sendAndWait(message, patience, true);
    } catch (SendException e) {
      // The last request's failure can't stand for the send if an earlier one is in doubt.
      throw e.getCause() instanceof QueenException last
              && last.outcomeUnknown() == e.outcomeUnknown()
          ? last
          : e;
    }
  }

  @Override
  public Receipt send(NewMessage message, Duration timeout) {
    return sendAndWait(message, timeout, false);
  }

  private Receipt sendAndWait(NewMessage message, Duration timeout, boolean restartsTimeout) {
    return context.observed(
        message.queue,
        trace -> dispatcher.sendAndWait(pending(message.headers(trace), timeout), restartsTimeout));
  }

  @Override
  public List<Receipt> sendAll(List<NewMessage> messages) {
    return new Producer(context, ProducerOptions.DEFAULTS, true).sendAllAndClose(messages);
  }

  @Override
  public NewMessage traced(NewMessage message) {
    return context.observed(message.queue, message::headers);
  }

  @Override
  public List<Future<Receipt>> offer(List<NewMessage> messages, Duration timeout) {
    var requests = context.requests();
    // Near the rate limit, this leaves requests to workers, and the outbox's next batch grows.
    requests.pause(Math.min(Dispatcher.PACE_MS_MAX, requests.pace().shortfallMs()));
    return Dispatcher.offer(
        requests, messages.stream().map(each -> pending(each, timeout)).toList());
  }

  private PendingMessage pending(NewMessage message, Duration timeout) {
    return message
        .encoded(context.codecs())
        .identified()
        .pending(TimeUnit.MILLISECONDS.convert(timeout));
  }
}
