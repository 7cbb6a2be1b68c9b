package dev.queencell.broker.api.message;

import static dev.queencell.platform.HttpProblem.Done.UNKNOWN;

import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.http.TraceContext;
import dev.queencell.http.selector.MessageCount;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Handles a push request: parses the body, stores the messages, and responds with each item's
 * outcome. For a retry whose first attempt may have been stored, it stores only the missing
 * messages. Thread-safe.
 */
public record PushRoute(Engine engine, Pushes pushes) {
  private static final int RETRY_AFTER_SECONDS = 1;

  /** A proxy retries a push within this time, which the deduplication window has to cover. */
  private static final int AGAIN_WINDOW_SECONDS_MIN = 60;

  /**
   * Stores a push. Blocks only for one that may have been stored before ({@code again=true}).
   *
   * @param onHeld runs if the push is stored, but its response is delayed
   */
  void serve(BrokerExchange exchange, Access access, byte[] body, Runnable onHeld) {
    var tenant = access.tenant();
    boolean again = exchange.query() != null && Query.parse(exchange.query()).flag("again");
    exchange.ignored.addQuery(exchange.query());
    var items =
        tagged(
            PushBody.parse(
                body,
                exchange.producer(),
                TraceContext.ofRequest(exchange::headerValues),
                exchange.ignored),
            OwnerForward.tagOf(exchange.header(OwnerForward.LEASE_HEADER), again));
    access.grants().requireProduce(items, PushItem::queue, PushItem::partition);
    var uncovered = again ? notDeduplicated(tenant, items) : List.<PushItem>of();
    if (uncovered.isEmpty()) {
      exchange.then(
          pushes.start(tenant, items, exchange.caps()),
          result -> respondOrHold(exchange, tenant, items, result, onHeld));
    } else {
      respond(exchange, items, repeat(tenant, items, uncovered, exchange.caps()));
    }
  }

  /** Responds at once, or delays the response if the push added to a throttled queue. */
  private void respondOrHold(
      BrokerExchange exchange,
      UUID tenant,
      List<PushItem> items,
      Pushes.Result result,
      Runnable onHeld) {
    var held = HeldPush.of(engine.shares().pushHolds, tenant, items, result);
    if (held == null) {
      respond(exchange, items, result);
    } else {
      // Meanwhile the tenant's acknowledgements need the body budget.
      exchange.releaseBody();
      onHeld.run();
      exchange.then(held.turn(), _ -> respond(exchange, held.items(), held.result()));
    }
  }

  private static void respond(BrokerExchange exchange, List<PushItem> items, Pushes.Result result) {
    int status = status(result);
    var json = PushResponse.write(items, result.outcomes());
    exchange.responseCount(stored(result));
    exchange.nameExceededCap();
    exchange.send(status, json);
  }

  private static MessageCount stored(Pushes.Result result) {
    int queued = 0;
    int spooled = 0;
    for (var outcome : result.outcomes()) {
      queued += outcome.status() == PushOutcome.Status.QUEUED ? 1 : 0;
      spooled += outcome.status() == PushOutcome.Status.BUFFERED ? 1 : 0;
    }
    return MessageCount.stored(queued + spooled, spooled);
  }

  private static List<PushItem> tagged(List<PushItem> items, PushTag first) {
    if (first == null) {
      return items;
    }
    var tagged = new ArrayList<PushItem>(items.size());
    for (var item : items) {
      tagged.add(item.withTag(first.plus(tagged.size())));
    }
    return tagged;
  }

  /** The items whose earlier attempt deduplication would not detect. */
  private List<PushItem> notDeduplicated(UUID tenant, List<PushItem> items) {
    var windows = new HashMap<String, Boolean>();
    return items.stream()
        .filter(item ->
            item.transactionId() == null
                || !windows.computeIfAbsent(item.queue(), queue -> deduplicates(tenant, queue)))
        .toList();
  }

  /**
   * Stores the items that no earlier attempt has stored. Never spools, since a replay does not
   * search for earlier attempts.
   *
   * @throws HttpProblem 503 when the broker can't determine those items
   */
  private Pushes.Result repeat(
      UUID tenant, List<PushItem> items, List<PushItem> uncovered, QueueCaps caps) {
    if (items.getFirst().tag() == null) {
      throw PushTag.inDoubt();
    }
    if (!pushes.awaitReplay(tenant, items)) {
      throw HttpProblem.unavailable("the first attempt may be in the spool", "loading", UNKNOWN);
    }
    var stored = engine.findStored(tenant, uncovered);
    var earlier = earlierOutcomes(items, stored);
    // Another broker may have spooled the first attempt, under the same transaction ids.
    var missing =
        items.stream()
            .filter(item -> !earlier.containsKey(item.tag()))
            .map(item -> item.transactionId() == null ? item.withId(item.tag().agreedId()) : item)
            .toList();
    var pushed =
        (missing.isEmpty() ? List.<PushOutcome>of() : engine.push(tenant, missing, caps))
            .iterator();
    var outcomes = new ArrayList<PushOutcome>(items.size());
    for (var item : items) {
      var outcome = earlier.get(item.tag());
      outcomes.add(outcome == null ? pushed.next() : outcome);
    }
    return new Pushes.Result(outcomes, false);
  }

  /**
   * The outcomes of the stored items, and of their duplicates within the push: a push stores a
   * transaction id once, even without a deduplication window.
   */
  private static Map<PushTag, PushOutcome> earlierOutcomes(
      List<PushItem> items, Map<Long, UUID> stored) {
    record Key(String queue, String partition, TransactionKey transaction) {}
    var originals = new HashMap<Key, UUID>();
    var outcomes = new HashMap<PushTag, PushOutcome>();
    for (var item : items) {
      var transactionId = item.transactionId();
      var own = stored.get(item.tag().value());
      var id = own;
      if (transactionId != null) {
        var key = new Key(item.queue(), item.partition(), TransactionKey.of(transactionId));
        id = originals.compute(key, (_, original) -> own == null ? original : own);
      }
      if (id != null) {
        var status = own == null ? PushOutcome.Status.DUPLICATE : PushOutcome.Status.QUEUED;
        outcomes.put(item.tag(), new PushOutcome(status, id, transactionId));
      }
    }
    return outcomes;
  }

  /** Whether a queue would detect a retried push. A missing queue holds no first attempt. */
  private boolean deduplicates(UUID tenant, String queue) {
    return engine
        .queue(tenant, queue, null)
        .map(view -> view.options().dedupWindowSeconds() >= AGAIN_WINDOW_SECONDS_MIN)
        .orElse(true);
  }

  /**
   * The HTTP status of a push.
   *
   * @throws HttpProblem 429 when queues with {@code backPressure} refused every item
   * @throws EngineUnavailableException when every item was refused for lack of memory
   */
  private static int status(Pushes.Result result) {
    if (allFailedWith(result.outcomes(), PushOutcome.MEMORY_FULL)) {
      throw EngineUnavailableException.memoryFull();
    }
    if (allFailedWith(result.outcomes(), PushOutcome.BACK_PRESSURE)) {
      throw new HttpProblem(
          429, PushOutcome.BACK_PRESSURE.text(), "queue_full", RETRY_AFTER_SECONDS);
    }
    return result.pauseRefused() ? 500 : 201;
  }

  private static boolean allFailedWith(List<PushOutcome> outcomes, PushOutcome.Failure failure) {
    for (var outcome : outcomes) {
      if (!failure.equals(outcome.failure())) {
        return false;
      }
    }
    return !outcomes.isEmpty();
  }
}
