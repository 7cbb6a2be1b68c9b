package dev.queencell.client;

import dev.queencell.client.internal.http.TraceContext;
import dev.queencell.client.internal.work.Causes;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Micrometer observations of sends and handlers: {@code queen.send} and {@code queen.consume}. The
 * registry's handlers turn them into timers and spans, and the trace context travels in the
 * message's headers. Only this class needs {@code micrometer-observation} on the class path.
 *
 * <p>Timers are tagged with {@code messaging.destination.name}, {@code error} and, for handlers,
 * {@code messaging.consumer.group.name}. A handler's span is a child of the send's. A push, a
 * transaction or a call that sets one-off timers is one observation with the queue name {@code
 * (batch)}, and propagates only the W3C {@code traceparent} and {@code tracestate}.
 */
public final class QueenObservations {
  private static final String SYSTEM = "queen";

  private QueenObservations() {}

  /** The same client, whose sends, producers and consumers are observed. */
  public static QueenClient observe(QueenClient client, ObservationRegistry registry) {
    return client.instrumented(new Observing(registry));
  }

  private record Observing(ObservationRegistry registry) implements Instrumentation {
    @Override
    public Send sending(String queue) {
      var context = new SenderContext<Map<String, String>>(Map::put, Kind.PRODUCER);
      context.setCarrier(new HashMap<>());
      context.setRemoteServiceName(SYSTEM);
      var observation = named("send", queue, context).start();
      TraceContext.removeInvalid(context.getCarrier());
      return new ObservedSend(observation, context.getCarrier());
    }

    /** A batch continues the trace of its first message, since a span has one parent. */
    @Override
    public void handle(List<PoppedMessage> messages, Consumption.Handler handler) throws Exception {
      var first = messages.getFirst();
      var context = new ReceiverContext<Map<String, String>>(Map::get, Kind.CONSUMER);
      context.setCarrier(first.headers());
      context.setRemoteServiceName(SYSTEM);
      var observation =
          named("consume", first.queue(), context)
              .lowCardinalityKeyValue("messaging.consumer.group.name", first.group())
              .highCardinalityKeyValue("messaging.destination.partition.id", first.partition())
              .highCardinalityKeyValue("messaging.message.id", first.id())
              .highCardinalityKeyValue(
                  "messaging.batch.message_count", Integer.toString(messages.size()))
              .start();
      var scope = observation.openScope();
      try (scope) {
        handler.handle(messages);
      } catch (Exception | Error e) {
        var thrown = Causes.unwrapped(e);
        if (!(thrown instanceof PostponeException)) {
          observation.error(thrown);
        }
        throw e;
      } finally {
        observation.stop();
      }
    }

    private Observation named(String operation, String queue, Observation.Context context) {
      return Observation.createNotStarted(SYSTEM + "." + operation, () -> context, registry)
          .contextualName(operation + " " + queue)
          .lowCardinalityKeyValue("messaging.system", SYSTEM)
          .lowCardinalityKeyValue("messaging.destination.name", queue);
    }
  }

  private record ObservedSend(Observation observation, Map<String, String> headers)
      implements Instrumentation.Send {
    @Override
    public void end(Throwable failure) {
      if (failure != null) {
        observation.error(failure);
      }
      observation.stop();
    }
  }
}
