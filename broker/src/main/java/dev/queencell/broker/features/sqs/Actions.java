package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_ACTION;
import static dev.queencell.api.sqs.SqsError.UNSUPPORTED_OPERATION;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.message.Pops;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.features.timers.Schedules;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.calls.SqsCalls;
import java.util.function.Consumer;

/**
 * Dispatches each SQS API action to its handler. Actions on messages never block, and respond
 * asynchronously; all others block the request's thread until their change is durable. Thread-safe.
 */
public final class Actions implements AutoCloseable {
  private final SqsCalls calls;
  private final Queues queues;
  private final Sends sends;
  private final Receives receives;
  private final Receipts receipts;
  private final MoveTasks moves;
  private final MoveRunner runner;

  /** Starts the thread that runs move tasks. */
  public Actions(
      Engine engine,
      SqsCalls calls,
      Pops pops,
      Schedules schedules,
      Maintenance maintenance,
      PayloadCipher cipher) {
    this.calls = calls;
    this.queues = new Queues(calls, new QueueAttributes(calls, cipher), schedules);
    this.sends = new Sends(calls, maintenance);
    this.receives = new Receives(calls, pops, cipher);
    this.receipts = new Receipts(calls);
    this.runner = new MoveRunner(engine, calls, maintenance, cipher);
    this.moves = new MoveTasks(calls, queues, runner);
  }

  /** Starts a call. Throws if it is refused at once; otherwise the handler sends the response. */
  void start(ActionCall call, Parameters parameters) {
    if (call.grants.isLimited()) {
      requireGrant(call, parameters);
    }
    boolean namesNoQueue =
        call.action == SqsAction.CREATE_QUEUE || call.action == SqsAction.LIST_QUEUES;
    if (namesNoQueue && call.isAtQueue() && call.protocol == SqsProtocol.QUERY) {
      throw INVALID_ACTION.because(
          call.action.wireName() + " must be sent to /, not to a queue's URL.");
    }
    switch (call.action) {
      case SEND_MESSAGE, SEND_MESSAGE_BATCH ->
          onQueue(call, parameters, queue -> sends.send(call, queue, parameters));
      case RECEIVE_MESSAGE -> receives.receive(call, parameters);
      case DELETE_MESSAGE, DELETE_MESSAGE_BATCH ->
          onQueue(call, parameters, queue -> receipts.delete(call, queue, parameters));
      case CHANGE_MESSAGE_VISIBILITY, CHANGE_MESSAGE_VISIBILITY_BATCH ->
          onQueue(call, parameters, queue -> receipts.changeVisibility(call, queue, parameters));
      case CREATE_QUEUE -> call.respond(queues.create(call, parameters));
      case GET_QUEUE_URL -> call.respond(queues.url(call, parameters));
      case LIST_QUEUES -> call.respond(queues.list(call, parameters));
      case LIST_DEAD_LETTER_SOURCE_QUEUES -> call.respond(queues.listSources(call, parameters));
      case GET_QUEUE_ATTRIBUTES -> call.respond(queues.attributes(call, parameters));
      case SET_QUEUE_ATTRIBUTES -> call.respond(queues.setAttributes(call, parameters));
      case LIST_QUEUE_TAGS -> call.respond(queues.tags(call, parameters));
      case TAG_QUEUE -> call.respond(queues.tag(call, parameters));
      case UNTAG_QUEUE -> call.respond(queues.untag(call, parameters));
      case PURGE_QUEUE -> call.respond(queues.purge(call, parameters));
      case DELETE_QUEUE -> call.respond(queues.delete(call, parameters));
      case START_MESSAGE_MOVE_TASK -> call.respond(moves.start(call, parameters));
      case LIST_MESSAGE_MOVE_TASKS -> call.respond(moves.list(call, parameters));
      case CANCEL_MESSAGE_MOVE_TASK -> call.respond(moves.cancel(call, parameters));
      case ADD_PERMISSION, REMOVE_PERMISSION ->
          throw UNSUPPORTED_OPERATION.because(
              call.action.wireName() + " is not supported: the scopes of an API key grant access.");
    }
  }

  /** SQS has neither partitions nor groups, so its actions need a grant for the whole queue. */
  private static void requireGrant(ActionCall call, Parameters parameters) {
    if (!call.action.isOpenToGrants()) {
      throw Grants.closed();
    }
    var queue =
        call.action == SqsAction.GET_QUEUE_URL
            ? parameters.required("QueueName")
            : call.queueName(parameters);
    var access = call.action.access();
    call.grants.requireWholeQueue(
        queue, access != SqsAction.Access.CONSUME, access != SqsAction.Access.PRODUCE);
  }

  private void onQueue(ActionCall call, Parameters parameters, Consumer<SqsQueue> action) {
    var name = call.queueName(parameters);
    call.then(
        calls.find(call.tenant, name),
        found -> action.accept(found.orElseThrow(() -> ActionCall.noSuchQueue(name))));
  }

  @Override
  public void close() {
    runner.close();
  }
}
