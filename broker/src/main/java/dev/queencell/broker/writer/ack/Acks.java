package dev.queencell.broker.writer.ack;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.rule.AckRules.AckVerdict;
import dev.queencell.broker.writer.inbox.WriterCommand;

/** Decides and applies a batch of acknowledgements, for either range or per-message leases. */
public interface Acks {
  /** Decides and changes nothing; called anew after each read, against what is true by then. */
  AckBatch.Step prepare(WriterCommand<?> waiter);

  /** What becomes of an item. This and all below need a {@link #prepare} that was ready. */
  AckVerdict verdict(int index);

  /** Whether an item's message is under a lease that has not expired. */
  boolean isLeased(int index);

  long deadLetterBytes();

  /** Applies what was decided; nothing may have changed since {@link #prepare}. */
  AckOutcome[] apply();
}
