package dev.queencell.client;

import java.util.List;
import java.util.Map;

/**
 * Hooks that observe sends and handler calls, for metrics and tracing. The interface keeps
 * Micrometer, which is optional, out of the other classes; see {@link QueenObservations}.
 */
interface Instrumentation {
  Instrumentation NONE = new Instrumentation() {};

  /** The observation of a send that is in progress, which any thread may end. */
  interface Send {
    Send UNWATCHED = new Send() {};

    /** The trace context, as headers of a message. */
    default Map<String, String> headers() {
      return Map.of();
    }

    /** Ends the send; the failure is null after a success. */
    default void end(Throwable failure) {}
  }

  default Send sending(String queue) {
    return Send.UNWATCHED;
  }

  default void handle(List<PoppedMessage> messages, Consumption.Handler handler) throws Exception {
    handler.handle(messages);
  }
}
