package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;
import static dev.queencell.api.sqs.SqsError.OVER_LIMIT;
import static dev.queencell.api.sqs.SqsError.PURGE_QUEUE_IN_PROGRESS;
import static dev.queencell.api.sqs.SqsError.QUEUE_DELETED_RECENTLY;
import static dev.queencell.api.sqs.SqsError.QUEUE_NAME_EXISTS;
import static dev.queencell.api.sqs.SqsError.REQUEST_THROTTLED;

import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.SqsCommands.Change;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.features.timers.Schedules;
import dev.queencell.broker.writer.calls.SqsCalls;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Handles the SQS actions that manage queues: create, list, attributes, tags, purge and delete.
 * Each blocks until its change is durable. Thread-safe.
 */
record Queues(SqsCalls calls, QueueAttributes attributes, Schedules schedules) {
  private static final Plural NEW_TAGS = new Plural("tags", "Tag", "Key");
  private static final Plural TAG_KEYS = Plural.list("TagKeys", "TagKey");
  private static final Plural URLS = Plural.list("QueueUrls", "QueueUrl");
  private static final Plural SOURCE_URLS = Plural.list("queueUrls", "QueueUrl");
  private static final int NAME_CHARS_MAX = 80;
  private static final int PAGE_MAX = 1_000;
  private static final int TAGS_MAX = 50;
  private static final int TAG_KEY_CHARS_MAX = 128;
  private static final int TAG_VALUE_CHARS_MAX = 256;

  /**
   * The most compare-and-set attempts of a change; each failed one has lost to a concurrent change.
   */
  private static final int CHANGE_TRIES_MAX = 100;

  Result create(ActionCall call, Parameters parameters) {
    var name = parameters.text("QueueName");
    if (name == null) {
      throw Parameters.missing("QueueName");
    }
    var sent = parameters.textMap(Plural.ATTRIBUTES);
    boolean fifo = "true".equalsIgnoreCase(sent.get(Attribute.FIFO_QUEUE.wireName));
    if (!isName(name, fifo)) {
      throw INVALID_PARAMETER_VALUE.because(
          ("A queue's name must have 1 to 80 letters, digits, '-' and '_', and end in .fifo"
                  + " exactly when FifoQueue is true; got %s.")
              .formatted(Texts.quoted(name)));
    }
    var set = attributes.checked(call, sent, fifo, () -> find(call, name));
    var options = attributes.ofNewQueue(call, name, set, checked(parameters.textMap(NEW_TAGS)));
    int queuesMax = call.limit(SqsHeaders.QUEUES_MAX);
    switch (calls.create(call.tenant, name, options, queuesMax)) {
      case CREATED -> {}
      case NAME_TAKEN -> requireEqual(call, name, set);
      case DELETED_RECENTLY ->
          throw QUEUE_DELETED_RECENTLY.because(
              "The queue '" + name + "' was deleted within the last 60 seconds.");
      case TOO_MANY_QUEUES -> {
        call.exchange.responseHeader(SqsHeaders.LIMIT, "queues");
        throw OVER_LIMIT.because("The plan allows %d queues (max_queues).".formatted(queuesMax));
      }
    }
    return call.result().text("QueueUrl", call.url(name));
  }

  private static boolean isName(String name, boolean fifo) {
    int suffix = fifo ? SqsCommands.FIFO_SUFFIX.length() : 0;
    return SqsCommands.isFifo(name) == fifo
        && Texts.isWord(name.substring(0, name.length() - suffix), NAME_CHARS_MAX - suffix);
  }

  private void requireEqual(ActionCall call, String name, Map<Attribute, String> set) {
    var queue =
        find(call, name)
            .orElseThrow(
                () -> QUEUE_NAME_EXISTS.because("A native queue has the name '" + name + "'."));
    var differing = QueueAttributes.firstDifference(queue, set);
    if (differing != null) {
      throw QUEUE_NAME_EXISTS.because(
          "The queue '%s' already exists with a different %s.".formatted(name, differing.wireName));
    }
  }

  Result url(ActionCall call, Parameters parameters) {
    var queue = existing(call, parameters.required("QueueName"));
    return call.result().text("QueueUrl", call.url(queue.name()));
  }

  Result list(ActionCall call, Parameters parameters) {
    var prefix = Objects.requireNonNullElse(parameters.text("QueueNamePrefix"), "");
    return page(call, parameters, URLS, queue -> queue.name().startsWith(prefix));
  }

  Result listSources(ActionCall call, Parameters parameters) {
    var target = existing(call, call.queueName(parameters));
    return page(call, parameters, SOURCE_URLS, queue -> isSourceOf(queue, target));
  }

  static boolean isSourceOf(SqsQueue queue, SqsQueue deadLetterQueue) {
    var redrive = queue.sqs().redrive();
    return redrive != null && redrive.target().equals(deadLetterQueue.name());
  }

  /** One page of queues, by name. The page token is the last name of the previous page. */
  private Result page(
      ActionCall call, Parameters parameters, Plural name, Predicate<SqsQueue> wanted) {
    int requested = parameters.number("MaxResults", 1, PAGE_MAX, 0);
    int size = requested == 0 ? PAGE_MAX : requested;
    var after = nameIn(Objects.requireNonNullElse(parameters.text("NextToken"), ""));
    var names =
        calls.list(call.tenant).stream()
            .filter(wanted)
            .map(SqsQueue::name)
            .filter(each -> each.compareTo(after) > 0)
            .sorted()
            .toList();
    var result = call.result();
    if (!names.isEmpty() || name.equals(SOURCE_URLS)) {
      result.texts(name, names.stream().limit(size).map(call::url).toList());
    }
    if (requested > 0 && names.size() > size) {
      var last = names.get(size - 1).getBytes(StandardCharsets.UTF_8);
      result.text("NextToken", Base64.getUrlEncoder().withoutPadding().encodeToString(last));
    }
    return result;
  }

  private static String nameIn(String token) {
    String name;
    try {
      name = new String(Base64.getUrlDecoder().decode(token), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      name = "";
    }
    if (!token.isEmpty() && !isName(name, SqsCommands.isFifo(name))) {
      throw INVALID_PARAMETER_VALUE.because("NextToken is not the token of an earlier page.");
    }
    return name;
  }

  Result attributes(ActionCall call, Parameters parameters) {
    var queue = existing(call, call.queueName(parameters));
    var values = attributes.read(call, queue, parameters.texts(Plural.ATTRIBUTE_NAMES));
    return call.result().textMap(Plural.ATTRIBUTES, values);
  }

  Result setAttributes(ActionCall call, Parameters parameters) {
    var sent = parameters.textMap(Plural.ATTRIBUTES);
    change(
        call,
        call.queueName(parameters),
        queue -> {
          if (sent.isEmpty()) {
            throw Parameters.missing("Attributes");
          }
          var set = attributes.checked(call, sent, queue.isFifo(), () -> Optional.of(queue));
          return attributes.change(call, queue.name(), queue.sqs(), set);
        });
    return call.result();
  }

  Result tags(ActionCall call, Parameters parameters) {
    var queue = existing(call, call.queueName(parameters));
    return call.result().textMap(Plural.TAGS, new TreeMap<>(queue.sqs().tags()));
  }

  Result tag(ActionCall call, Parameters parameters) {
    var sent = parameters.textMap(Plural.TAGS);
    change(
        call,
        call.queueName(parameters),
        queue -> {
          if (sent.isEmpty()) {
            throw Parameters.missing("Tags");
          }
          var tags = new HashMap<>(queue.sqs().tags());
          tags.putAll(sent);
          return Change.of(queue.sqs().withTags(checked(tags)));
        });
    return call.result();
  }

  Result untag(ActionCall call, Parameters parameters) {
    List<String> keys = parameters.texts(TAG_KEYS);
    change(
        call,
        call.queueName(parameters),
        queue -> {
          if (keys.isEmpty()) {
            throw Parameters.missing("TagKeys");
          }
          var tags = new HashMap<>(queue.sqs().tags());
          keys.forEach(tags::remove);
          return Change.of(queue.sqs().withTags(tags));
        });
    return call.result();
  }

  private static Map<String, String> checked(Map<String, String> tags) {
    if (tags.size() > TAGS_MAX) {
      throw INVALID_PARAMETER_VALUE.because("A queue has at most " + TAGS_MAX + " tags.");
    }
    tags.forEach((key, value) -> {
      if (key.isEmpty()
          || Texts.length(key) > TAG_KEY_CHARS_MAX
          || Texts.length(value) > TAG_VALUE_CHARS_MAX
          || !Texts.isAllowed(key)
          || !Texts.isAllowed(value)) {
        throw INVALID_PARAMETER_VALUE.because(
            ("The tag %s needs a key of 1 to 128 and a value of up to 256 characters, of those"
                    + " that XML allows.")
                .formatted(Texts.quoted(key)));
      }
    });
    return tags;
  }

  Result purge(ActionCall call, Parameters parameters) {
    var queue = existing(call, call.queueName(parameters));
    long nowMicros = calls.nowMicros();
    if (nowMicros < queue.sqs().purgedAtMicros() + SqsCommands.COOL_DOWN_MICROS) {
      throw PURGE_QUEUE_IN_PROGRESS.because(
          "The queue '" + queue.name() + "' was purged within the last 60 seconds.");
    }
    // The purge's time is stored last, so a purge that a crash interrupted can be retried at once.
    calls.purge(queue);
    change(call, queue.name(), purged -> Change.of(purged.sqs().purgedAt(nowMicros)));
    return call.result();
  }

  Result delete(ActionCall call, Parameters parameters) {
    var queue = existing(call, call.queueName(parameters));
    schedules.cancelAll(queue.tenant(), queue.name());
    calls.delete(queue);
    return call.result();
  }

  /**
   * Changes a queue's options, and returns the change. The function runs on this thread, and runs
   * again if the queue has changed meanwhile.
   */
  Change change(ActionCall call, String name, Function<SqsQueue, Change> rule) {
    for (int tries = 0; tries < CHANGE_TRIES_MAX; tries++) {
      var queue = existing(call, name);
      var change = rule.apply(queue);
      if (calls.change(queue, change)) {
        return change;
      }
    }
    throw REQUEST_THROTTLED.because("Too many calls change the queue '" + name + "' at once.");
  }

  Optional<SqsQueue> find(ActionCall call, String name) {
    return EngineResults.await(calls.find(call.tenant, name));
  }

  private SqsQueue existing(ActionCall call, String name) {
    return find(call, name).orElseThrow(() -> ActionCall.noSuchQueue(name));
  }
}
