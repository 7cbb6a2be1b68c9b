package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.link.ResponseReceiver;
import dev.queencell.proxy.upstream.OutageQueue;
import java.util.concurrent.TimeUnit;

/**
 * Retries an acknowledgement in the background after its client has received an error because the
 * broker was unavailable. It is sent when the broker is back, so that its partition is not blocked
 * until the consumer's lease (its timed claim on the popped messages) expires. It waits in the
 * {@link OutageQueue}, and is dropped after a few minutes, when most leases have expired anyway.
 */
final class LateAcknowledgement implements ResponseReceiver {
  private static final long WAIT_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

  /** Late acknowledgements count as one tenant of the outage queue, so they can't fill it. */
  private static final String TENANT = "late";

  /** An estimate of the memory that a request holds beside its body. */
  private static final long REQUEST_BYTES = 2_048;

  private final Edge edge;
  private final Attempts attempts;
  private final long deadlineNanos = System.nanoTime() + WAIT_NANOS_MAX;
  private int status;

  LateAcknowledgement(Edge edge, Attempts attempts) {
    this.edge = edge;
    this.attempts = attempts;
  }

  /**
   * Waits for the broker. If the outage queue is full, or after the deadline, the lease is left to
   * expire.
   */
  void await() {
    if (System.nanoTime() - deadlineNanos < 0) {
      long bytes = REQUEST_BYTES + attempts.bytesInMemory();
      edge.outageQueue.enter(
          new OutageQueue.WaitingRequest(
              attempts.cell(), TENANT, true, bytes, true, deadlineNanos, this::send, () -> {}));
    }
  }

  private void send() {
    attempts.followCluster();
    attempts.call(edge.policy.brokerTimeoutMs(), this).send();
  }

  @Override
  public void begins(int code, Headers headers, long lengthBytes) {
    status = code;
  }

  @Override
  public void ends() {
    if (BrokerRefusal.isOne(status)) {
      await();
    } else {
      edge.lateAcknowledgements.increment();
    }
  }

  @Override
  public void fails(ResponseReceiver.Failure failure) {
    if (failure == ResponseReceiver.Failure.BROKEN) {
      attempts.noteBreak();
    }
    if (!attempts.hasBrokenTooOften()) {
      await();
    }
  }
}
