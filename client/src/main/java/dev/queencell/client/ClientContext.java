package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.JsonBytes;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.function.Function;

/** What the calls of one {@link QueenClient} share. */
record ClientContext(
    Requests requests, Instrumentation instrumentation, Function<Type, Codec<Object>> codecs) {
  /** Stands for the queue in the observation of a batch, which may name many. */
  static final String ANY_QUEUES = "(batch)";

  /** Observes a send, which gets the trace context as headers. */
  <T> T observed(String queue, Function<Map<String, String>, T> send) {
    var observation = instrumentation.sending(queue);
    RuntimeException failure = null;
    try {
      return send.apply(observation.headers());
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    } finally {
      observation.end(failure);
    }
  }

  /** Posts a push or a transaction, as one observed send. */
  <T> T postBatch(String path, JsonBytes body, Function<byte[], T> parser) {
    return observed(ANY_QUEUES, trace -> requests.traced(trace).post(path, body, parser));
  }
}
