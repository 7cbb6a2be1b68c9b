package dev.queencell.proxy.features.sqs;

import dev.queencell.api.json.Members;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.platform.Numbers;
import java.util.List;
import java.util.StringJoiner;

/**
 * The parts of an SQS request that permission and limit checks need: its action, number of messages
 * and wait time. These values are passed to the broker, so a request that two parsers read
 * differently can't bypass a check. In the JSON protocol, only the bodies of receives and of
 * batches of sends are parsed.
 *
 * @param messages the most that the call sends or receives
 * @param waitSeconds the wait time of a receive; {@link #QUEUES_WAIT} when the call names none
 */
record SqsCall(SqsAction action, int messages, int waitSeconds) {
  /** The receive uses its queue's default wait time, which only the broker has. */
  static final int QUEUES_WAIT = -1;

  static final int WAIT_SECONDS_MAX = 20;

  private static final int BATCH_MAX = 10;
  private static final int VALUE_BYTES_MAX = 128;
  private static final String BATCH = "MaxNumberOfMessages";
  private static final String WAIT = "WaitTimeSeconds";
  private static final String ENTRIES = "Entries";

  /**
   * Reads a call in the JSON protocol.
   *
   * @param target the header {@code X-Amz-Target}; null for none
   * @throws SqsException when the call names no action of SQS
   */
  static SqsCall ofJson(String target, byte[] body) {
    var action = SqsAction.ofTarget(target).orElseThrow(() -> unknown(target));
    var parameters = new Parameters();
    if (action == SqsAction.RECEIVE_MESSAGE || action == SqsAction.SEND_MESSAGE_BATCH) {
      parameters.read(Members.of(body, BATCH, WAIT, ENTRIES));
    }
    return parameters.call(action);
  }

  /**
   * Reads a call in the Query protocol.
   *
   * @param query null for none
   * @throws SqsException when the call names no action of SQS
   */
  static SqsCall ofQuery(String query, byte[] body) {
    var parameters = new Parameters();
    List.of(Form.ofQuery(query), new Form(body)).forEach(parameters::read);
    return parameters.call(
        SqsAction.named(parameters.action).orElseThrow(() -> unknown(parameters.action)));
  }

  /** A query without the parameters of its signature; null when nothing is left. */
  static String withoutSignature(String query) {
    if (query == null) {
      return null;
    }
    var kept = new StringJoiner("&");
    for (var form = Form.ofQuery(query); form.next(); ) {
      if (!form.name().startsWith("X-Amz-")) {
        kept.add(form.raw());
      }
    }
    return kept.length() == 0 ? null : kept.toString();
  }

  private static SqsException unknown(String name) {
    if (name == null) {
      return SqsError.UNKNOWN_OPERATION.because("the request names no action");
    }
    var shown = name.substring(0, Math.min(name.length(), VALUE_BYTES_MAX));
    return SqsError.INVALID_ACTION.because("'%s' is not an SQS action".formatted(shown));
  }

  /**
   * Collects the raw values of an SQS request's action, batch size and wait time, and counts its
   * batch entries.
   */
  private static final class Parameters {
    String action;
    String batch;
    String wait;
    int entries;

    void read(Form form) {
      while (form.next()) {
        var name = form.name();
        switch (name) {
          case "Action" -> action = action == null ? form.value(VALUE_BYTES_MAX) : action;
          case BATCH -> batch = form.value(VALUE_BYTES_MAX);
          case WAIT -> wait = form.value(VALUE_BYTES_MAX);
          default -> entries += name.endsWith(".MessageBody") ? 1 : 0;
        }
      }
    }

    void read(Members json) {
      batch = json.textOrNumber(BATCH);
      wait = json.textOrNumber(WAIT);
      // The broker merges the entries of a repeated list.
      entries = json.repeatsAName() ? BATCH_MAX : json.size(ENTRIES);
    }

    /** A number that can't be read here counts as its bound; the broker accepts or refuses it. */
    SqsCall call(SqsAction known) {
      return switch (known) {
        case SEND_MESSAGE -> new SqsCall(known, 1, 0);
        case SEND_MESSAGE_BATCH -> new SqsCall(known, Math.min(entries, BATCH_MAX), 0);
        case RECEIVE_MESSAGE ->
            new SqsCall(
                known,
                batch == null ? 1 : (int) Numbers.parse(batch, 1, BATCH_MAX).orElse(BATCH_MAX),
                (int) Numbers.parse(wait, 0, WAIT_SECONDS_MAX).orElse(QUEUES_WAIT));
        default -> new SqsCall(known, 0, 0);
      };
    }
  }
}
