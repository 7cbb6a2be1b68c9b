package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.HistoryCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;

/**
 * Runs one tenant's {@link ComparedClient} from a seed, and writes a transcript of all responses
 * and operator alerts. The steps are sequential, so two runs of a seed can be compared line by
 * line.
 */
final class ComparedHistory {
  /** Each commit adds a microsecond to the broker's time, so no step may fall on a deadline. */
  private static final long TICK_MS = 7;

  /** Longer than the pager's pauses, and no number of steps ends on a deadline. */
  private static final long PAGING_TICK_MS = 246;

  private static final Pattern BELOW_MILLIS =
      Pattern.compile("(?<=:\\d\\d\\.\\d{3})\\d+|(?<=Micros=\\d{13})\\d{3}");
  private static final Pattern MINTED_ID = Pattern.compile("\\w{8}-\\w{4}-7\\w{3}-\\w{4}-\\w{12}");

  /** Null unless the segment is cached; a route then reads the time from PostgreSQL. */
  private static final Pattern CACHED_TIME = Pattern.compile("(dueAt|nextDueAt)=[^,\\]]+");

  private static final List<QueueCount> REQUEST_COUNTS =
      List.of(
          QueueCount.PUSH_MESSAGES,
          QueueCount.POP_MESSAGES,
          QueueCount.POP_EMPTY,
          QueueCount.ACK_SUCCESS,
          QueueCount.ACK_FAILED,
          QueueCount.DEAD_LETTERS);

  enum Interruption {
    /** The tenant stays loaded, and its segments leave the cache. */
    CACHE_EVICTION,
    UNLOADING,
    RESTART
  }

  private final List<String> transcript = new ArrayList<>();
  private final Map<String, String> ids = new HashMap<>();

  private ComparedHistory() {}

  /**
   * Returns the transcript of a history, with or without the interruption after each step. The seed
   * is the simulation's.
   */
  static List<String> run(
      long seed, Choices choices, Interruption interruption, boolean interrupts) {
    var history = new ComparedHistory();
    boolean restarts = interruption == Interruption.RESTART;
    boolean unloads = interrupts && interruption == Interruption.UNLOADING;
    try (var simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config)) {
      simulation.restartUnloadingAtOnce(unloads);
      simulation.runReadsFirst();
      // The errors that consumers report are deliberately never stored.
      var client = new ComparedClient(simulation, choices, !restarts, history::note);
      // Times are compared in milliseconds, so none may lie at the edge of one.
      simulation.pass(Duration.ofNanos(400_000));
      int unloaded = 0;
      while (choices.nextStep()) {
        simulation.pass(Duration.ofMillis(TICK_MS));
        if (interrupts) {
          simulation.evictSegments();
        }
        client.step();
        simulation.pass(Duration.ofMillis(TICK_MS));
        if (interrupts && restarts && !client.isWaiting()) {
          simulation.restart();
        }
        simulation.pass(Duration.ofMillis(3));
        unloaded += simulation.isResident(ComparedClient.TENANT) ? 0 : 1;
        history.noteGauges(simulation.engine(), true);
        if (!restarts) {
          history.noteLastMinute(simulation.engine());
          HistoryCalls.sampleBacklogs(simulation.engine().calls().term());
        }
      }
      client.list();
      var chart =
          new HistoryCalls(simulation.engine().calls())
              .backlogChart(Scope.of(ComparedClient.TENANT));
      history.note("backlog chart", chart.byMinute());
      assertEquals(unloads, unloaded > 0, "the tenant was unloaded");

      return List.copyOf(history.transcript);
    }
  }

  /**
   * The same with or without paging out every partition as soon as it can be.
   *
   * @param pagedOut gets the number of paged-out partitions after each step
   */
  static List<String> runPaging(
      long seed, Choices choices, boolean pagesOut, LongConsumer pagedOut) {
    var history = new ComparedHistory();
    try (var simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config)) {
      simulation.restartPagingOutAtOnce(pagesOut);
      // A restart loses the errors that consumers report.
      boolean restarts = seed % 4 != 2;
      var client = new ComparedClient(simulation, choices, !restarts, history::note);
      client.ignoreOrderOfPartitions();
      simulation.pass(Duration.ofNanos(400_000));

      while (choices.nextStep()) {
        client.step();
        simulation.pass(Duration.ofMillis(PAGING_TICK_MS));
        pagedOut.accept(simulation.pagedOutPartitions());
        if (choices.oneIn("restart", 10) && pagesOut && restarts && !client.isWaiting()) {
          simulation.restart();
        }
        history.noteGauges(simulation.engine(), false);
        history.note(
            "backlogs",
            simulation.engine().queues(ComparedClient.TENANT).stream()
                .map(one ->
                    List.of(one.partitionCount(), one.retained(), one.pending(), one.deadLetters()))
                .toList());
        simulation.pass(Duration.ofMillis(TICK_MS));
      }
      client.list();

      return List.copyOf(history.transcript);
    }
  }

  private void noteGauges(OwnerEngine engine, boolean withCursors) {
    var term = engine.calls().term();
    var backlogs = GroupCalls.listedBacklogs(term, false);
    note(
        "gauges",
        List.of(
            backlogs.listed().stream()
                .filter(one -> one.messages() > 0)
                .map(one -> series(one, withCursors))
                .sorted()
                .toList(),
            backlogs.otherMessages(),
            backlogs.dormantMessages(),
            engine.metering().deadLetters().stream().map(Object::toString).sorted().toList(),
            new QueueCalls(engine.calls()).storedBytes().values(),
            term.totals(null),
            engine.stats().queues(),
            engine.stats().partitions()));
  }

  private void noteLastMinute(OwnerEngine engine) {
    var counts =
        engine.metering().lastMinute().queues().stream()
            .map(one -> one.queue() + REQUEST_COUNTS.stream().map(one.counts()::get).toList());
    note("last minute", counts.sorted().toList());
  }

  /** What a group's gauges of backlog, age, idle time and pause are computed from. */
  private static String series(GroupCommands.GroupBacklog backlog, boolean withCursors) {
    var group = backlog.group();
    var figures =
        group == null
            ? List.of()
            : Arrays.asList(
                group.name(),
                group.lastPopAt(),
                group.lastAckAt(),
                group.waiting(),
                group.options().paused(),
                group.cursors().stream()
                    .filter(_ -> withCursors)
                    .map(one -> one.partition() + one.nextOffset())
                    .sorted()
                    .toList());
    return backlog.queue() + " " + backlog.messages() + figures;
  }

  private void note(String request, Object response) {
    var line = CACHED_TIME.matcher(request + ": " + response).replaceAll("");
    line = BELOW_MILLIS.matcher(line).replaceAll("").replace(".000Z", "Z");
    transcript.add(
        MINTED_ID
            .matcher(line)
            .replaceAll(id -> ids.computeIfAbsent(id.group(), _ -> "id" + ids.size())));
  }
}
