package dev.queencell.broker.engine;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A reference model of one group on one partition of a {@code shared} or {@code ordered} queue: a
 * list of messages, each with its own delivery state. Times are in milliseconds.
 */
final class MessageModel {
  /**
   * The queue's options; a concurrency of 0 is no limit.
   *
   * @param countsDeliveries {@code retry} and an expiry count towards the limit, like a failure
   */
  record Options(
      int concurrency,
      int retryLimit,
      boolean countsDeliveries,
      int retryDelayMs,
      int retryDelayMaxMs) {}

  static final class Message {
    final String text;
    int deliveries;
    int failures;
    boolean done;

    /** A consumer has had it, and has not given its only attempt back. */
    boolean seen;

    /** Null while nobody holds it. */
    String lease;

    /** The end of its lease, or of its wait. */
    long dueMs;

    /** It has failed, or its lease has expired, so it comes again in a pop of its own. */
    boolean suspect;

    /** It has had a lease, so it takes turns with the others where there is no order. */
    boolean returns;

    /** The messages of its last pop. */
    int popSize;

    Message(String text, long dueMs) {
      this.text = text;
      this.dueMs = dueMs;
    }
  }

  final List<String> deadLetters = new ArrayList<>();

  boolean ordered;
  private final List<Message> messages = new ArrayList<>();

  MessageModel(boolean ordered) {
    this.ordered = ordered;
  }

  void push(String text, long dueMs) {
    messages.add(new Message(text, dueMs));
  }

  /**
   * The messages that a pop must deliver; {@link #deliver} then hands them out. The engine chooses
   * which returned messages have their turn, but they must fill what the others leave.
   *
   * @param got the texts that the engine has delivered
   */
  List<Message> offer(int batch, boolean autoAck, Options options, long nowMs, List<String> got) {
    long available =
        options.concurrency() == 0 ? batch : Math.min(batch, options.concurrency() - leased());
    Predicate<Message> comesAlone =
        message ->
            !autoAck
                && (message.suspect
                    || (ordered && message.failures > 0 && options.countsDeliveries()));
    var open = messages.stream().filter(message -> !message.done).toList();
    var returned =
        open.stream()
            .filter(one -> !ordered && one.returns && one.lease == null && one.dueMs <= nowMs)
            .toList();
    var candidates = new ArrayList<>(returned);
    candidates.removeIf(message -> !got.contains(message.text));
    open.stream().filter(message -> ordered || !message.returns).forEach(candidates::add);
    var offer = new ArrayList<Message>();
    fill(offer, candidates, available, comesAlone, nowMs);
    if (offer.isEmpty() || returned.stream().noneMatch(comesAlone)) {
      var rest = returned.stream().filter(message -> !offer.contains(message)).toList();
      fill(offer, rest, available, comesAlone, nowMs);
    }
    return open.stream().filter(offer::contains).toList();
  }

  private void fill(
      List<Message> offer,
      List<Message> candidates,
      long available,
      Predicate<Message> comesAlone,
      long nowMs) {
    for (var message : candidates) {
      boolean hidden = message.lease != null || message.dueMs > nowMs;
      if (offer.size() >= available
          || offer.stream().anyMatch(comesAlone)
          || (hidden && ordered)
          || (!hidden && comesAlone.test(message) && !offer.isEmpty())) {
        break;
      }
      if (!hidden) {
        offer.add(message);
      }
    }
  }

  /** Leases the messages until an instant, or completes them for a lease of null. */
  void deliver(List<Message> offer, String lease, long untilMs) {
    for (var message : offer) {
      message.deliveries++;
      message.seen = true;
      message.returns = true;
      message.popSize = offer.size();
      message.done = lease == null;
      message.lease = lease;
      message.dueMs = untilMs;
    }
  }

  /** The response with a lease never reached its consumer. */
  void giveBack(String lease) {
    heldBy(lease).forEach(MessageModel::giveBack);
  }

  private static void giveBack(Message message) {
    message.deliveries--;
    message.seen = message.deliveries > 0;
    message.lease = null;
    message.dueMs = 0;
  }

  /** Returns how many messages the lease still holds. */
  int renew(String lease, long untilMs) {
    var held = heldBy(lease);
    held.forEach(message -> message.dueMs = Math.max(message.dueMs, untilMs));
    return held.size();
  }

  /**
   * The response that an acknowledgement of a delivered message must get: "ok", "noop", or the
   * error. The items of a call are judged before any of them is applied.
   */
  String judge(AckItem item) {
    var message = messageOf(item);
    var lease = item.leaseId();
    boolean mayAct =
        lease.isEmpty() || (message.done ? !heldBy(lease).isEmpty() : lease.equals(message.lease));
    if (!mayAct) {
      return AckOutcome.LEASE_INVALID;
    }
    if (message.done) {
      return item.status() == AckStatus.COMPLETED ? "noop" : AckOutcome.ALREADY_COMMITTED;
    }
    return message.seen ? "ok" : AckOutcome.UNRESOLVABLE;
  }

  private Message messageOf(AckItem item) {
    var text = item.transactionId().text();
    return messages.stream().filter(message -> message.text.equals(text)).findFirst().orElseThrow();
  }

  /** Applies a call whose items name different messages under one lease id, in offset order. */
  void ack(List<AckItem> call, Options options, long nowMs) {
    var items = call.stream().filter(item -> judge(item).equals("ok")).toList();
    boolean completesAny = call.stream().anyMatch(item -> item.status() == AckStatus.COMPLETED);
    boolean anyBlameless = items.stream().anyMatch(item -> messageOf(item).failures == 0);
    long failedTogether =
        call.stream()
            .filter(item -> item.status() == AckStatus.FAILED || item.status() == AckStatus.RETRY)
            .filter(item -> !item.retriesPerMessage())
            .count();
    boolean behindFailure = false;
    for (var item : items) {
      var message = messageOf(item);
      var status = item.status();
      if (status == AckStatus.GIVE_BACK || (status == AckStatus.RETRY && behindFailure)) {
        if (message.lease != null) {
          giveBack(message);
        }
        continue;
      }
      behindFailure |= ordered && status != AckStatus.COMPLETED;
      if (status == AckStatus.POSTPONE && message.lease != null) {
        message.deliveries--;
      }
      message.lease = null;
      message.done = status == AckStatus.COMPLETED;
      message.dueMs = nowMs + backoffMs(item, message, options);
      if (status == AckStatus.DLQ) {
        bury(message);
      } else if (status == AckStatus.FAILED
          || (status == AckStatus.RETRY && options.countsDeliveries())) {
        boolean wholePop = message.popSize > 1 && failedTogether >= message.popSize;
        // With one partition, this also covers the rule for a last attempt.
        message.suspect |= (wholePop || !completesAny) && !item.retriesPerMessage();
        // The failure of a whole pop counts against no message, unless the queue has no retries.
        if (!wholePop
            || !anyBlameless
            || (status == AckStatus.FAILED && options.retryLimit() == 0)) {
          charge(message, options);
        }
      }
    }
  }

  private static long backoffMs(AckItem item, Message message, Options options) {
    if (item.retryDelayMs() >= 0) {
      return item.retryDelayMs();
    }
    long doubled = (long) options.retryDelayMs() << Math.clamp(message.deliveries - 1, 0, 20);
    return options.retryDelayMaxMs() == 0
        ? options.retryDelayMs()
        : Math.min(doubled, options.retryDelayMaxMs());
  }

  private void charge(Message message, Options options) {
    if (message.failures++ >= options.retryLimit()) {
      bury(message);
    }
  }

  private void bury(Message message) {
    message.done = true;
    deadLetters.add(message.text);
  }

  /** Ends the leases whose deadlines have come. */
  void expire(Options options, long nowMs) {
    for (var message : messages) {
      if (message.lease != null && message.dueMs <= nowMs) {
        var held = heldBy(message.lease);
        boolean isBatch = held.size() > 1 || (message.popSize > 1 && options.countsDeliveries());
        for (var expired : held) {
          expired.lease = null;
          expired.suspect |= isBatch || options.countsDeliveries();
        }
        if (options.countsDeliveries() && !isBatch) {
          charge(message, options);
        }
      }
    }
  }

  void seekToEnd() {
    for (var message : messages) {
      message.done = true;
      message.lease = null;
    }
  }

  private List<Message> heldBy(String lease) {
    return messages.stream().filter(message -> lease.equals(message.lease)).toList();
  }

  /** The state of each job by its id, such as {@code waiting} or {@code retrying #2}. */
  Map<String, String> states(long nowMs) {
    var states = new LinkedHashMap<String, String>();
    messages.forEach(message -> states.put(message.text, stateOf(message, nowMs)));
    return states;
  }

  private String stateOf(Message message, long nowMs) {
    if (message.done) {
      return deadLetters.contains(message.text) ? "dead" : "finished";
    }
    if (message.seen) {
      return (message.lease == null ? "retrying #" : "running #") + message.deliveries;
    }
    return message.dueMs > nowMs ? "scheduled" : "waiting";
  }

  long leased() {
    return messages.stream().filter(message -> message.lease != null).count();
  }

  long pending() {
    return messages.stream().filter(message -> !message.done).count();
  }
}
