package dev.queencell.broker.writer.sqs;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.SqsCommands.Move;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.SqsOptions.MoveStatus;
import dev.queencell.broker.storage.SqsOptions.MoveTask;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.jobs.HandleCommand;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.List;
import java.util.UUID;

/**
 * One step of an SQS move task, which moves messages out of a dead-letter queue. One commit appends
 * the new messages, deletes the received ones, and writes the task's progress. An already completed
 * message is skipped, so the step can be repeated after a commit of unknown outcome. The value says
 * whether the step got through all its messages.
 */
public final class SqsMoveCommand extends WriterCommand<Boolean> {
  private final SqsQueue addressed; // The dead-letter queue, as the caller saw it.
  private final UUID taskId;
  private final List<Move> moves; // Messages that the task has received, each with its copy.

  public SqsMoveCommand(SqsQueue source, UUID taskId, List<Move> moves) {
    super(source.tenant(), CommandKind.PUSH);
    this.addressed = source;
    this.taskId = taskId;
    this.moves = moves;
    moves.forEach(move -> bytes += move.item() == null ? 0 : move.item().contentBytes());
  }

  public void process(Appends appends, QueueDirectory directory, GrowthLimits growth) {
    var source = directory.find(addressed);
    var before = source == null ? null : source.options().sqs().runningMove();
    boolean isTaskGone = before == null || !before.id().equals(taskId);
    if (isTaskGone) {
      finish(false);
      return;
    }
    var task = before;
    int passed = 0;
    while (passed < moves.size() && task.status() == MoveStatus.RUNNING) {
      var next = move(appends, directory, growth, source, task, moves.get(passed));
      if (next == null) {
        break;
      }
      task = next;
      passed += task.status() == MoveStatus.FAILED ? 0 : 1;
    }
    if (!task.equals(before)) {
      var progress = source.options().sqs().withNewestMove(task);
      directory.storeOptions(source, OptionsJson.withSqs(source.options(), progress));
    }
    finish(passed == moves.size());
  }

  /** Moves a message and returns the updated task; null when the destination refuses it now. */
  private MoveTask move(
      Appends appends,
      QueueDirectory directory,
      GrowthLimits growth,
      Queue source,
      MoveTask task,
      Move move) {
    var partition = directory.find(tenant, PartitionId.of(move.handle().partitionId()));
    var group = source.groups.get(PopRequest.QUEUE_MODE);
    var cursor = partition == null || group == null ? null : partition.cursor(group);
    if (!HandleCommand.holds(cursor, move.handle().offset())) {
      return task;
    }
    var item = move.item();
    if (item == null) {
      return failed(task, "A message has no recorded source queue; set a DestinationArn.");
    }
    var destination = directory.find(tenant, item.queue());
    if (destination == null
        || destination == source
        || !destination.isSqs()
        || SqsCommands.isFifo(item.queue()) != addressed.isFifo()) {
      return failed(task, "The destination of a message does not exist.");
    }
    if (SqsSendCommand.obstacle(appends, destination) != null
        || appends.isDiskFull(tenant)
        || !growth.hasMemoryFor(tenant, item)
        || appends.missingKeyRefusal(source) != null) {
      return null;
    }
    if (appends.quota().isAboveShare(tenant, /* share= */ 1)) {
      return failed(task, "The cluster stores more than its plan allows (max_retained_bytes).");
    }
    if (!growth.admitsMessageGroup(destination, item.partition(), task.groupsMax())) {
      return failed(task, "The plan allows no more message groups (max_message_groups).");
    }
    if (!growth.planAdmitsCopy(destination, item.partition())) {
      return failed(task, "The plan allows no more partitions (max_partitions_per_queue).");
    }
    appends.move(source, destination, /* id= */ null, item);
    HandleCommand.complete(cursor, move.handle().offset());
    long moved = task.moved() + 1;
    return task.with(
        moved < task.toMove() ? MoveStatus.RUNNING : MoveStatus.COMPLETED, moved, null);
  }

  private static MoveTask failed(MoveTask task, String reason) {
    return task.with(MoveStatus.FAILED, task.moved(), reason);
  }

  @Override
  public void namePartitions(PartitionNames names) {
    moves.forEach(move -> names.addOf(move.item()));
  }
}
