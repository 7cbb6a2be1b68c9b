package dev.queencell.client.internal.work;

import dev.queencell.client.internal.http.Requests;
import java.time.Duration;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a worker pops, and whom it calls. Most of it comes from {@code Consumption.Settings}.
 *
 * @param oneByOne whether the handler takes single messages instead of batches
 */
public record WorkerSettings(
    Requests requests,
    PopQuery pop,
    int threads,
    int leaseSeconds,
    Duration timeLimit,
    int maxOverdue,
    Delivery.Handler handler,
    boolean oneByOne,
    Delivery.JobFailure jobFailure,
    Consumer<RuntimeException> onFailure) {
  /** Has the name of the class that programs know. */
  static final Logger LOG = LoggerFactory.getLogger("dev.queencell.client.Consumption");

  /** False where each thread has pops of its own: for a handler of batches, and with auto-ack. */
  boolean splitsPops() {
    return oneByOne && !pop.isAutoAck();
  }
}
