package dev.queencell.proxy.edge;

import dev.queencell.http.link.AnswerReceiver;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.proxy.upstream.WaitingRoom;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.http.HttpFields;

/**
 * Acknowledgements whose clients were told that their broker is away: carried out all the same when
 * it is back, so that no partition stands still until a lease ends. They wait in the same room as
 * everybody, and give up after some minutes, when most leases have ended anyway.
 *
 * <p>Thread-safe.
 */
final class LateAcknowledgements {
  private static final long WAIT_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

  /** In the room all of them are as one tenant: they must not fill it for those who still wait. */
  private static final String TENANT = "late";

  /** An estimate of the memory that a request holds beside its body. */
  private static final long REQUEST_BYTES = 2_048;

  private final AsyncClient brokers;
  private final WaitingRoom room;
  private final EdgePolicy policy;
  private final AtomicLong carriedOut = new AtomicLong();

  LateAcknowledgements(AsyncClient brokers, WaitingRoom room, EdgePolicy policy) {
    this.brokers = brokers;
    this.room = room;
    this.policy = policy;
  }

  /**
   * A request is about to be answered although its broker is away; kept if it is one of these.
   *
   * @param body null when it is not here
   */
  void keep(Exchange exchange, Attempts attempts, Trouble trouble, byte[] body) {
    if (body == null
        || !Harmless.isAcknowledgement(exchange)
        || !attempts.mayRepeat(trouble, body)) {
      return;
    }
    new Errand(attempts, body).await();
  }

  /** Acknowledgements that a broker answered after their clients had been. */
  long carriedOut() {
    return carriedOut.get();
  }

  /** One of them on its way. */
  private final class Errand implements AnswerReceiver {
    private final Attempts attempts;
    private final byte[] body;
    private final long deadlineNanos = System.nanoTime() + WAIT_NANOS_MAX;
    private int status;

    Errand(Attempts attempts, byte[] body) {
      this.attempts = attempts;
      this.body = body;
    }

    /** Without room for it, or at its end, the lease's end does what is left to do. */
    void await() {
      if (System.nanoTime() - deadlineNanos < 0) {
        room.enter(
            new WaitingRoom.Guest(
                attempts.cell(),
                TENANT,
                true,
                REQUEST_BYTES + body.length,
                true,
                deadlineNanos,
                this::send,
                () -> {}));
      }
    }

    private void send() {
      attempts.followCluster();
      var owner = room.ownerAt(attempts.cell());
      var request = attempts.head(owner, body).end(body, true);
      brokers
          .call(owner.host(), owner.port(), request, false, policy.brokerTimeoutMs(), this)
          .send();
    }

    @Override
    public void begins(int code, HttpFields headers, long lengthBytes) {
      status = code;
    }

    @Override
    public void body(ByteBuffer bytes) {
      // Nobody reads it any more.
    }

    @Override
    public boolean more() {
      return true;
    }

    @Override
    public void ends() {
      if (BrokerRefusal.isOne(status)) {
        await();
      } else {
        carriedOut.incrementAndGet();
      }
    }

    @Override
    public void fails(AnswerReceiver.Failure failure) {
      await();
    }

    @Override
    public void lasts() {
      // Nobody waits for it.
    }
  }
}
