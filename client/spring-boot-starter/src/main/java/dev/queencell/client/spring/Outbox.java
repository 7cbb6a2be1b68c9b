package dev.queencell.client.spring;

import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import dev.queencell.client.Sender;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Stores the sends of a transaction in that transaction, and runs a {@link Relay} for each sender.
 * A row names its application and its sender, since these may belong to different tenants.
 * Thread-safe.
 */
final class Outbox implements SmartLifecycle, DisposableBean {
  /** The outbox stops after the listeners, the web server and the executors, which all send. */
  private static final int PHASE = 0;

  static final String BEAN = "queenOutbox";

  private final OutboxTable table;
  private final TransactionTracker transactions;
  private final PlainSends plainSends;
  private final BacklogWatch watch;
  private final ConfigurableApplicationContext context;
  private final String application;
  private final QueenClient client;
  private final Map<String, Relay> relays = new HashMap<>();
  private volatile boolean running;

  Outbox(
      OutboxTable table,
      String schema,
      TransactionTracker transactions,
      ConfigurableApplicationContext context,
      QueenClient client,
      Declarations declarations) {
    this.table = table;
    this.context = context;
    this.client = client;
    this.transactions = transactions;
    application = context.getEnvironment().getProperty("spring.application.name", "");
    if (application.isBlank()) {
      throw new IllegalStateException(
          """
          the outbox needs spring.application.name, since each application sends only the rows of \
          queen_outbox that have its name. Rows that were written without a name belong to "%1$s": \
          to keep them, set spring.application.name=%1$s, and rename the application only once the \
          table is empty. To go without the outbox, set queen.outbox-enabled=false\
          """
              .formatted(OutboxTable.UNNAMED));
    }
    watch = new BacklogWatch(application);
    relays.put(application, new Relay(table, application, client, declarations.done(), watch));
    plainSends = new PlainSends(table, schema, transactions);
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
    if (!(isOpen ? isInTransaction() : hasIdleConnection())) {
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

  private boolean isInTransaction() {
    return transactions.isOpenOn(table.source()) && table.awaitsCommit();
  }

  /**
   * A callback after a transaction's end commits by itself, on the connection that its thread still
   * holds: threads that each wait for a second one can exhaust the pool.
   */
  private boolean hasIdleConnection() {
    return !transactions.isBoundBySuspended(table.source()) && table.hasIdleConnection();
  }

  /** As {@link PlainSends#addBehindWaiting}, for the bean with the name {@code template}. */
  List<@Nullable NewMessage> addBehindWaiting(
      String template, Sender sender, List<NewMessage> messages, Duration timeout) {
    var name = nameOf(template, sender);
    var stored = plainSends.addBehindWaiting(name, sender, messages, timeout);
    if (stored.stream().anyMatch(Objects::nonNull)) {
      relayOf(name, sender).wake();
    }
    return stored;
  }

  /** All templates of the application's client share a relay, and so keep a common order. */
  private String nameOf(String template, Sender sender) {
    return sender.equals(client) ? application : application + "/" + template;
  }

  private synchronized Relay relayOf(String name, Sender sender) {
    var relay =
        relays.computeIfAbsent(
            name,
            _ -> new Relay(table, name, sender, CompletableFuture.completedFuture(null), null));
    if (running) {
      relay.start();
    }
    return relay;
  }

  BacklogWatch watch() {
    return watch;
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
          // The template's users may send as they are destroyed. Declared earlier, this dependency
          // would make a cycle with migrations that need the template.
          context.getBeanFactory().registerDependentBean(BEAN, bean);
        });
    setRunning(true).forEach(Relay::start);
  }

  @Override
  public void stop() {
    setRunning(false).forEach(Relay::stop);
  }

  @Override
  public void destroy() {
    plainSends.close();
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
