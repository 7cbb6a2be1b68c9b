package dev.queencell.api.sqs;

import static dev.queencell.api.route.Repeat.ALWAYS;
import static dev.queencell.api.route.Repeat.NEVER;

import dev.queencell.api.route.Repeat;
import dev.queencell.api.route.Route.Billing;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The table of SQS actions: the permission (API key scope) that each one needs, how it is billed,
 * and whether it may be retried after its response was lost.
 */
public enum SqsAction {
  CREATE_QUEUE("CreateQueue", Access.WRITE, Billing.CONFIGURE, ALWAYS),
  GET_QUEUE_URL("GetQueueUrl", Access.ANY, Billing.READ, ALWAYS),
  LIST_QUEUES("ListQueues", Access.ANY, Billing.READ, ALWAYS),
  GET_QUEUE_ATTRIBUTES("GetQueueAttributes", Access.ANY, Billing.READ, ALWAYS),
  LIST_QUEUE_TAGS("ListQueueTags", Access.ANY, Billing.READ, ALWAYS),
  LIST_DEAD_LETTER_SOURCE_QUEUES("ListDeadLetterSourceQueues", Access.ANY, Billing.READ, ALWAYS),
  LIST_MESSAGE_MOVE_TASKS("ListMessageMoveTasks", Access.ANY, Billing.READ, ALWAYS),
  SET_QUEUE_ATTRIBUTES("SetQueueAttributes", Access.ADMIN, Billing.CONFIGURE, NEVER),
  TAG_QUEUE("TagQueue", Access.ADMIN, Billing.CONFIGURE, NEVER),
  UNTAG_QUEUE("UntagQueue", Access.ADMIN, Billing.CONFIGURE, NEVER),
  DELETE_QUEUE("DeleteQueue", Access.ADMIN, Billing.CONFIGURE, NEVER),
  PURGE_QUEUE("PurgeQueue", Access.ADMIN, Billing.CONFIGURE, NEVER),
  START_MESSAGE_MOVE_TASK("StartMessageMoveTask", Access.ADMIN, Billing.CONFIGURE, NEVER),
  CANCEL_MESSAGE_MOVE_TASK("CancelMessageMoveTask", Access.ADMIN, Billing.CONFIGURE, NEVER),
  SEND_MESSAGE("SendMessage", Access.PRODUCE, Billing.PUSH, Repeat.BY_NAME),
  SEND_MESSAGE_BATCH("SendMessageBatch", Access.PRODUCE, Billing.PUSH, Repeat.BY_NAME),
  RECEIVE_MESSAGE("ReceiveMessage", Access.CONSUME, Billing.DELIVERY, ALWAYS),
  DELETE_MESSAGE("DeleteMessage", Access.CONSUME, Billing.READ, ALWAYS),
  DELETE_MESSAGE_BATCH("DeleteMessageBatch", Access.CONSUME, Billing.READ, ALWAYS),
  CHANGE_MESSAGE_VISIBILITY("ChangeMessageVisibility", Access.CONSUME, Billing.READ, ALWAYS),
  CHANGE_MESSAGE_VISIBILITY_BATCH(
      "ChangeMessageVisibilityBatch", Access.CONSUME, Billing.READ, ALWAYS),
  /** Not supported: the response is {@link SqsError#UNSUPPORTED_OPERATION}. */
  ADD_PERMISSION("AddPermission", Access.ANY, Billing.READ, ALWAYS),
  /** Not supported either. */
  REMOVE_PERMISSION("RemovePermission", Access.ANY, Billing.READ, ALWAYS);

  /** The scope that an API key needs to call an SQS action. */
  public enum Access {
    ANY,
    /** Any scope but {@code read}: producers and consumers create the queues that they use. */
    WRITE,
    PRODUCE,
    CONSUME,
    ADMIN
  }

  private static final String TARGET_PREFIX = "AmazonSQS.";

  private static final Map<String, SqsAction> BY_NAME =
      Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(a -> a.wireName, a -> a));

  private final String wireName;
  private final Access access;
  private final Billing billing;
  private final Repeat repeat;

  SqsAction(String wireName, Access access, Billing billing, Repeat repeat) {
    this.wireName = wireName;
    this.access = access;
    this.billing = billing;
    this.repeat = repeat;
  }

  /** The action of a parameter {@code Action}; nothing for null. */
  public static Optional<SqsAction> named(String wireName) {
    return Optional.ofNullable(wireName).map(BY_NAME::get);
  }

  /** The action of a header {@code X-Amz-Target}; nothing for null. */
  public static Optional<SqsAction> ofTarget(String target) {
    return target != null && target.startsWith(TARGET_PREFIX)
        ? named(target.substring(TARGET_PREFIX.length()))
        : Optional.empty();
  }

  public String wireName() {
    return wireName;
  }

  public Access access() {
    return access;
  }

  public Billing billing() {
    return billing;
  }

  public Repeat repeat() {
    return repeat;
  }

  /** True for the actions that an API key with grants may call, on a queue that it was granted. */
  public boolean isOpenToGrants() {
    return switch (this) {
      case GET_QUEUE_URL,
          GET_QUEUE_ATTRIBUTES,
          SEND_MESSAGE,
          SEND_MESSAGE_BATCH,
          RECEIVE_MESSAGE,
          DELETE_MESSAGE,
          DELETE_MESSAGE_BATCH,
          CHANGE_MESSAGE_VISIBILITY,
          CHANGE_MESSAGE_VISIBILITY_BATCH ->
          true;
      default -> false;
    };
  }

  /** True for the {@code Get…} and {@code List…} actions. */
  public boolean looksUp() {
    return wireName.startsWith("Get") || wireName.startsWith("List");
  }

  /** True for the actions that store messages. */
  public boolean sends() {
    return access == Access.PRODUCE;
  }

  /** True for deletes of messages and changes of their visibility. */
  public boolean settles() {
    return access == Access.CONSUME && this != RECEIVE_MESSAGE;
  }

  /** True for the actions on messages: these need no thread and can go over a link. */
  public boolean isFrequent() {
    return access == Access.PRODUCE || access == Access.CONSUME;
  }
}
