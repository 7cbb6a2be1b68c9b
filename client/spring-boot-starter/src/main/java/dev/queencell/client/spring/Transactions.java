package dev.queencell.client.spring;

import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Says whether the thread is in a Spring transaction, also where spring-tx is missing. */
final class Transactions {
  private static final boolean ARE_PRESENT =
      ClassUtils.isPresent(
          "org.springframework.transaction.support.TransactionSynchronizationManager",
          Transactions.class.getClassLoader());

  private Transactions() {}

  /** Whether a transaction that may write is open, or runs the callbacks of its end. */
  static boolean isWriting() {
    return ARE_PRESENT
        && TransactionSynchronizationManager.isActualTransactionActive()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  }
}
