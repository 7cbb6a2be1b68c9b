package dev.queencell.client.spring;

import static org.springframework.transaction.support.TransactionSynchronizationManager.getResourceMap;
import static org.springframework.transaction.support.TransactionSynchronizationManager.getSynchronizations;
import static org.springframework.transaction.support.TransactionSynchronizationUtils.unwrapResourceIfNecessary;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells which of a thread's transactions a connection belongs to. Spring only says that one is
 * bound to the thread, and it stays bound during the transactions of other managers. So this notes
 * the resources that each transaction binds as it begins. Thread-safe.
 */
@SuppressWarnings("ThreadLocalUsage") // each application of a JVM tracks its own managers
final class TransactionTracker {
  private final ThreadLocal<Set<Object>> boundBefore = new ThreadLocal<>();
  private final ThreadLocal<List<Begun>> suspended = ThreadLocal.withInitial(ArrayList::new);

  void track(AbstractPlatformTransactionManager manager) {
    var others = manager.getTransactionExecutionListeners().stream();
    manager.setTransactionExecutionListeners(
        new ArrayList<>(Stream.concat(Stream.of(new Listener()), others).toList()));
  }

  /** No bean, since Boot would add that to its own manager a second time. */
  private final class Listener implements TransactionExecutionListener {
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      boundBefore.set(Set.copyOf(getResourceMap().keySet()));
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      var before = boundBefore.get();
      boundBefore.remove();
      if (before != null
          && failure == null
          && transaction.isNewTransaction()
          && TransactionSynchronizationManager.isSynchronizationActive()) {
        var resources = new HashMap<>(getResourceMap());
        resources.keySet().removeAll(before);
        TransactionSynchronizationManager.registerSynchronization(new Begun(resources));
      }
    }
  }

  /** Whether the innermost open transaction runs on a connection of this source. */
  boolean isOpenOn(DataSource source) {
    var key = unwrapResourceIfNecessary(source);
    for (var each : getSynchronizations()) {
      if (each instanceof Begun begun) {
        return begun.resources.containsKey(key);
      }
    }
    // A manager that is no bean is not tracked, but it has bound something.
    return getResourceMap().keySet().equals(Set.of(key));
  }

  /** Whether the thread's connection belongs to a transaction that waits for an inner one. */
  boolean isBoundBySuspended(DataSource source) {
    var holder = TransactionSynchronizationManager.getResource(source);
    return suspended.get().stream().anyMatch(begun -> begun.resources.containsValue(holder));
  }

  /** Whether the thread holds a connection of this source, also for a suspended transaction. */
  boolean holdsConnectionOf(DataSource source) {
    var key = unwrapResourceIfNecessary(source);
    return TransactionSynchronizationManager.hasResource(source)
        || suspended.get().stream().anyMatch(begun -> begun.resources.containsKey(key));
  }

  /** Marks a transaction. Spring hides it while any other one runs inside. */
  private final class Begun implements TransactionSynchronization {
    private final Map<Object, Object> resources;

    Begun(Map<Object, Object> resources) {
      this.resources = resources;
    }

    @Override
    public void suspend() {
      suspended.get().add(this);
    }

    @Override
    public void resume() {
      suspended.get().remove(this);
    }
  }
}
