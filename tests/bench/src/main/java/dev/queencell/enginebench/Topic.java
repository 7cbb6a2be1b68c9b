package dev.queencell.enginebench;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * One queue of a run: pushes to it, and counts what each partition has accepted. A partition's name
 * is its number.
 */
final class Topic {
  static final UUID TENANT = UUID.fromString("00000000-0000-4000-8000-000000000001");

  /** No lease expires in a run that does not stall, so a redelivery is a fault. */
  static final int LEASE_SECONDS = 60;

  final String name;
  private final Engine engine;
  private final Loop loop;
  private final long[] accepted;
  private long acceptedTotal;

  /** Creates the queue. */
  Topic(String name, Options options, Engine engine, Loop loop) {
    this.name = name;
    this.engine = engine;
    this.loop = loop;
    accepted = new long[options.partitions()];
    var settings = JsonNodeFactory.instance.objectNode();
    settings.put("leaseTime", LEASE_SECONDS).put("dedupWindowSeconds", options.dedupSeconds());
    settings.put("retentionEnabled", options.retentionSeconds > 0);
    settings.put("completedRetentionSeconds", options.retentionSeconds);
    engine.configure(TENANT, name, null, null, settings, false);
  }

  /** Pushes messages of one partition, and continues when all are committed. */
  void push(int partition, List<PushItem> items, Runnable then) {
    loop.onResponse(
        engine.startPush(TENANT, items, QueueCaps.NONE),
        outcomes -> {
          for (var outcome : outcomes) {
            if (outcome.status() != PushOutcome.Status.QUEUED) {
              throw new IllegalStateException("a push to %s got %s".formatted(name, outcome));
            }
          }
          accepted[partition] += outcomes.size();
          acceptedTotal += outcomes.size();
          then.run();
        });
  }

  long accepted(int partition) {
    return accepted[partition];
  }

  long acceptedTotal() {
    return acceptedTotal;
  }

  long partitionsWritten() {
    return Arrays.stream(accepted).filter(count -> count > 0).count();
  }
}
