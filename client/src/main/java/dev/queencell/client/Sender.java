package dev.queencell.client;

import java.time.Duration;

/** Sends single messages: a {@link QueenClient}, or in a test a {@link RecordingSender}. */
public interface Sender {
  /** Makes one attempt; see {@link QueenClient#send(NewMessage)}. */
  Receipt send(NewMessage message);

  /** Retries until a deadline; see {@link QueenClient#send(NewMessage, Duration)}. */
  Receipt send(NewMessage message, Duration timeout);
}
