package dev.queencell.broker.writer;

import static dev.queencell.broker.share.Payer.BROKER_ITSELF;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.writer.inbox.WriterCommand;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Runs a function on the writer thread, and returns its value once the commit is durable. This lets
 * another thread use the writer's state, as to configure a queue, without a command class of its
 * own. The function is a {@code Body}, or a {@code Steps} if it may have to wait for a read.
 */
public final class WriterTask<T> extends WriterCommand<T> {
  public interface Body<T> {
    T run(WriterParts writer) throws SQLException;
  }

  /** A function that runs again after each read that it starts, until it finishes the command. */
  public interface Steps<T> {
    void run(WriterParts writer, WriterCommand<T> command) throws SQLException;
  }

  private final Steps<T> steps;
  private Consumer<PartitionNames> partitions = _ -> {};

  private boolean flushes;

  public static <T> WriterTask<T> of(UUID tenant, Body<T> body) {
    return new WriterTask<T>(tenant, (writer, command) -> command.finish(body.run(writer)));
  }

  /** Runs a function if the plan's caps allow the wanted queues and partitions; else throws 403. */
  public static <T> Steps<T> underCaps(QueueCaps caps, List<Destination> wanted, Body<T> body) {
    return (writer, command) -> {
      if (writer.capCheck.admitUnlessReading(command, caps, wanted)) {
        command.finish(body.run(writer));
      }
    };
  }

  /** A null tenant stands for the broker itself. The metrics count every task as maintenance. */
  public WriterTask(UUID tenant, Steps<T> steps) {
    super(tenant == null ? BROKER_ITSELF : tenant, CommandKind.MAINT);
    this.steps = steps;
  }

  /** Names the partitions that must be in memory before the function runs. */
  public WriterTask<T> using(Consumer<PartitionNames> used) {
    partitions = used;
    return this;
  }

  /** Declares that the function commits by itself, and so must not run in a read's callback. */
  public WriterTask<T> flushing() {
    flushes = true;
    return this;
  }

  @Override
  public boolean flushes() {
    return flushes;
  }

  @Override
  public void namePartitions(PartitionNames names) {
    partitions.accept(names);
  }

  void process(WriterParts writer) throws SQLException {
    steps.run(writer, this);
  }

  /** The broker's own tasks are not retried, as they may carry a read's result for an old term. */
  @Override
  public boolean prepareRetry() {
    return super.prepareRetry() && !tenant.equals(BROKER_ITSELF);
  }
}
