package dev.queencell.broker.writer;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.ReadSessions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Supplies the metrics pages with counters and gauges. For any thread, also between terms. */
final class WriterMetering implements Metering {
  /** How long PostgreSQL's settings are cached: they change only with a restart, or by hand. */
  private static final long SERVER_NANOS_MAX = 300_000_000_000L;

  private final WriterCalls calls;
  private final ReadSessions reads;
  private Server server; // PostgreSQL's version and settings; null while it does not respond
  private long serverReadNanos;

  WriterMetering(WriterCalls calls, ReadSessions reads) {
    this.calls = calls;
    this.reads = reads;
  }

  @Override
  public Commands commands(CommandKind kind) {
    return calls.ownership.counters.commands.read(kind);
  }

  @Override
  public List<QueueDepth> deadLetters() {
    var term = calls.termNow();
    var depths = new ArrayList<QueueDepth>();
    if (term != null) {
      var unloaded = term.tenants.summariesById();
      for (var queue : term.queues.all()) {
        // A tenant that is being loaded or unloaded has queues too, but only its summary counts.
        if (queue.deadLetters.get() > 0 && !unloaded.containsKey(queue.tenant())) {
          depths.add(new QueueDepth(queue.tenant(), queue.key.name(), queue.deadLetters.get()));
        }
      }
      unloaded.forEach((tenant, summary) ->
          depths.addAll(term.parts.backlogs.deadLetters(tenant, summary.deadLetters())));
    }
    return depths;
  }

  /** The numbers of partitions that the broker chose for pops, or only would have (shadow). */
  @Override
  public Autopilot autopilot(boolean applied) {
    return (applied
            ? calls.ownership.counters.autopilotOn
            : calls.ownership.counters.autopilotShadow)
        .read();
  }

  @Override
  public Map<String, TenantCounts> tenants() {
    return calls.ownership.counters.tenants.read();
  }

  /** The queues' counts of the last stored minute; its age is -1 when there is none. */
  @Override
  public LastMinute lastMinute() {
    var term = calls.termNow();
    return term == null ? new LastMinute(-1, List.of()) : term.parts.history.lastMinute();
  }

  @Override
  public Sessions sessions() {
    var term = calls.termNow();
    int open = reads.sessions() + (term == null ? 0 : term.sessions());
    return new Sessions(open, reads.idle());
  }

  @Override
  public synchronized Server server() {
    long now = calls.clock.nanoTime();
    if (server == null || now - serverReadNanos > SERVER_NANOS_MAX) {
      serverReadNanos = now;
      try {
        var settings = calls.read(Database::settings);
        server = new Server(settings.get("server_version"), settings);
      } catch (EngineUnavailableException e) {
        server = null;
      }
    }
    return server;
  }
}
