package dev.queencell.client.spring;

import dev.queencell.client.NewMessage;
import dev.queencell.client.SendException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Consumer;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The sends of one transaction that no outbox stores. They are made in their order once it has
 * committed. Spring suspends it with its transaction. Used by one thread.
 */
final class AfterCommit implements TransactionSynchronization {
  /** One call of the application; its messages shrink to those that are still unsent. */
  static final class Call {
    private final Consumer<List<NewMessage>> send;
    private List<NewMessage> unsent;

    private Call(List<NewMessage> messages, Consumer<List<NewMessage>> send) {
      this.unsent = messages;
      this.send = send;
    }
  }

  private final List<Call> calls = new ArrayList<>();
  private final IdentityHashMap<Object, Integer> callsBeforeSavepoint = new IdentityHashMap<>();
  private boolean sawCommit;
  private boolean hasFailed;

  private AfterCommit() {}

  /** Whether a transaction is open, rather than running its {@code afterCompletion} callbacks. */
  static boolean isAhead() {
    return TransactionSynchronizationManager.isSynchronizationActive();
  }

  /** That of the thread's open transaction. */
  static AfterCommit current() {
    for (var each : TransactionSynchronizationManager.getSynchronizations()) {
      if (each instanceof AfterCommit found) {
        return found;
      }
    }
    var created = new AfterCommit();
    TransactionSynchronizationManager.registerSynchronization(created);
    return created;
  }

  Call add(List<NewMessage> messages, Consumer<List<NewMessage>> send) {
    var call = new Call(messages, send);
    calls.add(call);
    return call;
  }

  /** Whether no rollback has undone the call. */
  boolean holds(Call call) {
    return calls.contains(call);
  }

  /**
   * Sends what is unsent, up to the first failure.
   *
   * @throws SendException with all messages that are still unsent
   */
  void sendUnsent() {
    for (var call : calls) {
      try {
        if (!call.unsent.isEmpty()) {
          call.send.accept(call.unsent);
          call.unsent = List.of();
        }
      } catch (RuntimeException e) {
        hasFailed = true;
        if (e instanceof SendException partly && !partly.unsent().isEmpty()) {
          call.unsent = partly.unsent();
        }
        throw SendException.afterCommit(
            e, calls.stream().flatMap(each -> each.unsent.stream()).toList());
      }
    }
  }

  @Override
  public void savepoint(Object savepoint) {
    callsBeforeSavepoint.put(savepoint, calls.size());
  }

  /** An unknown savepoint is older than the first call. */
  @Override
  public void savepointRollback(Object savepoint) {
    calls.subList(callsBeforeSavepoint.getOrDefault(savepoint, 0), calls.size()).clear();
  }

  @Override
  public void afterCommit() {
    sawCommit = true;
    sendUnsent();
  }

  /** Also sends what the application's own {@code afterCommit} callbacks have added. */
  @Override
  public void afterCompletion(int status) {
    if (!sawCommit && status != STATUS_COMMITTED) {
      calls.clear();
    } else if (!hasFailed) {
      sendUnsent();
    }
  }
}
