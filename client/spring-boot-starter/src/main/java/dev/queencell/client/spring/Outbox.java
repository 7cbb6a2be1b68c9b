package dev.queencell.client.spring;

import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import dev.queencell.client.Sender;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Stores the sends of a transaction in that transaction, and runs a {@link Relay} for each sender.
 * A row names its application and its sender, since these may belong to different tenants.
 * Thread-safe.
 */
final class Outbox implements SmartLifecycle {
  /** The outbox stops after the listeners, the web server and the executors, which all send. */
  private static final int PHASE = 0;

  private final OutboxTable table;
  private final ApplicationContext context;
  private final String application;
  private final QueenClient client;
  private final Map<String, Relay> relays = new HashMap<>();
  private volatile boolean running;

  Outbox(
      OutboxTable table,
      ApplicationContext context,
      QueenClient client,
      Declarations declarations) {
    this.table = table;
    this.context = context;
    this.client = client;
    application = context.getEnvironment().getProperty("spring.application.name", "application");
    relays.put(application, new Relay(table, application, client, declarations.done()));
  }

  /**
   * Stores messages in the thread's transaction.
   *
   * @param template the name of the bean that sends
   * @param sendNow for messages whose transaction turns out to have ended before
   * @return false if the transaction is not of this database, and nothing was stored
   */
  boolean add(String template, Sender sender, List<NewMessage> messages, Runnable sendNow) {
    boolean isOpen = TransactionSynchronizationManager.isSynchronizationActive();
    // A callback after the end commits by itself, on the connection that its thread still holds:
    // threads that each wait for a second one can exhaust the pool.
    if (!(isOpen ? table.isInTransaction() : table.hasIdleConnection())) {
      return false;
    }
    var name = nameOf(template, sender);
    var relay = relayOf(name, sender);
    table.insert(name, messages.stream().map(sender::traced).toList());
    if (isOpen) {
      TransactionSynchronizationManager.registerSynchronization(new Written(relay, sendNow));
    } else {
      table.commit();
      relay.wake();
    }
    return true;
  }

  /** All templates of the application's client share a relay, and so keep a common order. */
  private String nameOf(String template, Sender sender) {
    return sender.equals(client) ? application : application + "/" + template;
  }

  private synchronized Relay relayOf(String name, Sender sender) {
    var relay =
        relays.computeIfAbsent(
            name, _ -> new Relay(table, name, sender, CompletableFuture.completedFuture(null)));
    if (running) {
      relay.start();
    }
    return relay;
  }

  OutboxTable.Backlog backlog() {
    return table.backlog();
  }

  @Override
  public void start() {
    // Rows of an earlier run may wait for a template that has not sent yet.
    context
        .getBeansOfType(QueenTemplate.class, false, true)
        .forEach((bean, template) -> {
          // A test's mock has no sender.
          if (template.sender() != null) {
            relayOf(nameOf(bean, template.sender()), template.sender());
          }
        });
    setRunning(true).forEach(Relay::start);
  }

  @Override
  public void stop() {
    setRunning(false).forEach(Relay::stop);
  }

  private synchronized List<Relay> setRunning(boolean value) {
    running = value;
    return List.copyOf(relays.values());
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }

  /**
   * Wakes the relay at the commit of some rows. Spring also reports an open transaction to {@code
   * afterCommit} callbacks, and to {@code @Transactional} methods that any callback calls. Nobody
   * may commit their rows, so their messages are sent at once as well; the ids deduplicate them.
   */
  private static final class Written implements TransactionSynchronization {
    private final Relay relay;
    private final Runnable sendNow;
    private boolean sawCommit;

    Written(Relay relay, Runnable sendNow) {
      this.relay = relay;
      this.sendNow = sendNow;
    }

    /** First, since a callback that throws hides the commit from the later ones. */
    @Override
    public int getOrder() {
      return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      sawCommit = true;
      relay.wake();
    }

    @Override
    public void afterCompletion(int status) {
      boolean cameAfterCommit = !sawCommit && status == STATUS_COMMITTED;
      boolean joinedEndedTransaction = sawCommit && status == STATUS_UNKNOWN;
      if (cameAfterCommit || joinedEndedTransaction) {
        sendNow.run();
      }
    }
  }
}
