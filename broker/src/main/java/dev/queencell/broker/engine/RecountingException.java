package dev.queencell.broker.engine;

import java.io.Serial;
import java.util.concurrent.Future;

/** A request reads totals that are unknown until a queue's recount ends. */
public final class RecountingException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  private final transient Future<Void> recountEnd;

  public RecountingException(Future<Void> recountEnd) {
    super("a queue's totals are being recounted", null, false, false);
    this.recountEnd = recountEnd;
  }

  /** Completes when the totals are known; never if the queue is unloaded or deleted before. */
  public Future<Void> recountEnd() {
    return recountEnd;
  }
}
