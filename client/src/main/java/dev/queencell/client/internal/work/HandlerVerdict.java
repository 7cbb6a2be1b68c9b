package dev.queencell.client.internal.work;

import dev.queencell.client.AckStatus;
import dev.queencell.client.PostponeException;
import dev.queencell.client.RetryLaterException;
import dev.queencell.client.internal.json.AckBody;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The outcome of handling one message: the ack status to send, and the handler's error.
 *
 * @param error null for a message that was completed, or is given back without having run
 */
record HandlerVerdict(Job message, AckStatus status, Throwable error) {
  private static final int FRAMES_MAX = 5;

  /** The acks for these verdicts, which may be none. */
  static AckBody acksOf(String group, List<HandlerVerdict> verdicts) {
    var acks = new AckBody(group);
    verdicts.stream().filter(HandlerVerdict::needsAck).forEach(each -> each.addTo(acks));
    return acks;
  }

  /** Adds the acks for verdicts of one pop, in which a completed span needs only its last. */
  static void addAll(List<HandlerVerdict> verdicts, AckBody acks) {
    if (verdicts.stream().allMatch(each -> each.status == AckStatus.COMPLETED)) {
      acks.complete(verdicts.stream().map(HandlerVerdict::message).toList());
    } else {
      verdicts.forEach(each -> each.addTo(acks));
    }
  }

  /** False if the handler has completed the message itself. */
  boolean needsAck() {
    return !message.isCompleted();
  }

  boolean isGiveBack() {
    return status == AckStatus.RETRY && error == null;
  }

  private void addTo(AckBody acks) {
    if (isGiveBack()) {
      acks.giveBack(message);
    } else if (status == AckStatus.RETRY && error instanceof PostponeException postponed) {
      acks.postpone(message, postponed.delay());
    } else if (status == AckStatus.COMPLETED || status == AckStatus.RETRY) {
      acks.add(message, status, null);
    } else {
      var delay = error instanceof RetryLaterException later ? later.delay() : null;
      acks.addAlone(message, status, errorText(), delay);
    }
  }

  /** The root cause comes last, since the text before the first frame is the error's signature. */
  private String errorText() {
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    var root = error;
    while (root.getCause() != null && seen.add(root)) {
      root = root.getCause();
    }
    return withFrames(error) + (seen.isEmpty() ? "" : "\nCaused by: " + withFrames(root));
  }

  /** An error and its innermost frames outside the JDK. */
  private static String withFrames(Throwable error) {
    return Arrays.stream(error.getStackTrace())
        .filter(frame -> !"java.base".equals(frame.getModuleName()))
        .limit(FRAMES_MAX)
        .map(frame -> "\n  at " + frame)
        .collect(Collectors.joining("", error.toString(), ""));
  }
}
