package dev.queencell.client.spring;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import dev.queencell.client.Sender;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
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

  private record Partition(String queue, String name) {
    Partition(NewMessage message) {
      this(message.queue(), Objects.requireNonNullElse(message.partition(), ""));
    }

    /** PostgreSQL can't be asked for U+0000, and the cell refuses it. */
    boolean isNamed() {
      return !name.isEmpty() && !(queue + name).contains("\0");
    }
  }

  private final OutboxTable table;
  private final TransactionTracker transactions;
  private final BacklogWatch watch;
  private final ApplicationContext context;
  private final String application;
  private final QueenClient client;
  private final Map<String, Relay> relays = new HashMap<>();
  private volatile boolean running;
  private volatile boolean hasStopped;

  Outbox(
      OutboxTable table,
      TransactionTracker transactions,
      ApplicationContext context,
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

  /**
   * Stores those messages of a send outside a transaction that would overtake waiting rows of their
   * partitions, and commits. It stores none if the thread may hold a connection, for the pool's
   * sake, or after the stop, when the pool may be closed.
   *
   * @return for each message what was stored, or null if it is still to be sent
   */
  List<@Nullable NewMessage> addBehindWaiting(
      String template, Sender sender, List<NewMessage> messages) {
    var named = messages.stream().map(Partition::new).filter(Partition::isNamed).toList();
    if (named.isEmpty()
        || hasStopped
        || TransactionSynchronizationManager.isActualTransactionActive()
        || transactions.holdsConnectionOf(table.source())) {
      return Collections.nCopies(messages.size(), null);
    }
    var name = nameOf(template, sender);
    var stored =
        table.separately(own -> {
          var waiting = waitingOf(own, name, named);
          var behind =
              messages.stream()
                  .map(each ->
                      waiting.contains(new Partition(each)) ? each.identified().checked() : null)
                  .toList();
          if (!waiting.isEmpty()) {
            own.insert(name, behind.stream().filter(Objects::nonNull).map(sender::traced).toList());
          }
          return behind;
        });
    if (stored.stream().anyMatch(Objects::nonNull)) {
      relayOf(name, sender).wake();
    }
    return stored;
  }

  private static Set<Partition> waitingOf(OutboxTable table, String sender, List<Partition> named) {
    var waiting = new HashSet<Partition>();
    named.stream()
        .distinct()
        .collect(groupingBy(Partition::queue, mapping(Partition::name, toList())))
        .forEach((queue, names) ->
            table
                .waitingPartitions(sender, queue, names)
                .forEach(each -> waiting.add(new Partition(queue, each))));
    return waiting;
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
        });
    setRunning(true).forEach(Relay::start);
  }

  @Override
  public void stop() {
    setRunning(false).forEach(Relay::stop);
  }

  private synchronized List<Relay> setRunning(boolean value) {
    running = value;
    hasStopped = !value;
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
