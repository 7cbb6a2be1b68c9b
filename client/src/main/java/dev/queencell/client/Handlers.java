package dev.queencell.client;

import dev.queencell.client.internal.work.Causes;
import dev.queencell.client.internal.work.Job;
import dev.queencell.client.internal.work.WorkerSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Connects a program's handlers to workers: wraps their jobs in the API's types, and observes the
 * calls.
 */
record Handlers(ClientContext context, Completions completions) {
  <T> WorkerSettings ofMessages(
      Consumption.Settings settings, Codec<T> codec, Message.Handler<T> handler) {
    Consumption.Handler decoding =
        one -> handler.handle(new Message<>(one.getFirst().decode(codec), one.getFirst()));
    return of(settings, decoding, true);
  }

  WorkerSettings of(Consumption.Settings settings, Consumption.Handler handler, boolean oneByOne) {
    return new WorkerSettings(
        context.requests(),
        settings.request().query,
        settings.threads(),
        settings.leaseSeconds(),
        settings.timeLimit(),
        Objects.requireNonNullElse(settings.maxOverdue(), settings.threads()),
        jobs -> call(handler, jobs),
        oneByOne,
        JobFailedException::new,
        settings.onFailure());
  }

  private void call(Consumption.Handler handler, List<Job> jobs) throws Exception {
    var messages = new ArrayList<PoppedMessage>(jobs.size());
    jobs.forEach(job -> messages.add(new PoppedMessage(job, completions)));
    try {
      context.instrumentation().handle(messages, handler);
    } catch (Exception e) {
      throw Causes.unwrapped(e) instanceof QueenClientException refusal && refusal.isIncurable()
          ? new PermanentFailureException(refusal)
          : e;
    }
  }
}
