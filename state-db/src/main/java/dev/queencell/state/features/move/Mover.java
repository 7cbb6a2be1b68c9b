package dev.queencell.state.features.move;

import dev.queencell.platform.Json;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.features.move.Moves.Move;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Moves clusters (tenants' sets of queues) from a source cell (installation) to a target cell, by
 * driving each move through these states.
 *
 * <pre>
 * waiting     nothing has been done yet
 * copying     messages are copied; then the source blocks the cluster, and the rest is copied
 * switched    the cluster is assigned to the target, which serves it
 * releasing   the target archives the copy, the queue history follows, and the source deletes the
 *             cluster; next state: done
 * undoing     the source serves the cluster again
 * discarding  the target deletes the copy; next state: undone
 * </pre>
 *
 * One transaction switches the cluster to the target. Every failure before it undoes the move, even
 * a crash of this process; every other step is retried until it succeeds. Only a target that has
 * lost its copy makes the move switch back, until the history has followed. Thread-safe; several
 * processes share the work.
 */
public final class Mover {
  private static final Logger LOG = LoggerFactory.getLogger(Mover.class);

  /** Another process takes over a move whose claim has not been renewed for this long. */
  private static final double CLAIM_SECONDS = 8;

  /**
   * The cluster is blocked for the final copy after a round of copying ahead that was this short,
   * or after this many rounds.
   */
  private static final long SHORT_COPY_NANOS = 500_000_000;

  private static final int COPIES_AHEAD_MAX = 6;

  /** A move's numbers of copied rows lack this table while the history is at the source. */
  private static final String HISTORY_TABLE = "queue_minutes";

  private final TransactionRunner transactions;
  private final Set<Long> running = ConcurrentHashMap.newKeySet();

  public Mover(TransactionRunner transactions) {
    this.transactions = transactions;
  }

  /**
   * Renews the claims of this process, and starts the moves that are due. Does not wait for them.
   */
  public void run() {
    var due =
        transactions.write(tx -> {
          for (var id : running) {
            tx.change("moves/keep", CLAIM_SECONDS, id);
          }
          return tx.list("moves/claim", Move.class, CLAIM_SECONDS);
        });
    for (var move : due) {
      if (running.add(move.id())) {
        Thread.ofVirtual().name("move").start(() -> carry(move));
      }
    }
  }

  private void carry(Move claimed) {
    try {
      var next = Optional.of(claimed);
      while (next.isPresent()) {
        next = step(next.get());
      }
    } catch (RuntimeException e) {
      LOG.warn("the move of cluster {} waits: {}", claimed.slug(), e.toString());
    } finally {
      running.remove(claimed.id());
    }
  }

  /** The move in its next state; empty when it has ended or has to wait. */
  private Optional<Move> step(Move move) {
    try {
      return switch (move.state()) {
        case "waiting" -> advance(move, "copying").flatMap(this::copy);
        case "copying" -> undo(move, "the tenant-state service was interrupted during the copy");
        case "switched" -> isAdmitted(move) ? advance(move, "releasing") : undoForLostCopy(move);
        case "releasing" ->
            move.copied().has(HISTORY_TABLE)
                ? take(move.source(), "release", move, "done")
                : prepareRelease(move);
        case "undoing" -> take(move.source(), "reopen", move, "discarding");
        case "discarding" -> take(move.target(), "discard", move, "undone");
        default -> Optional.empty();
      };
    } catch (IOException e) {
      LOG.warn("the move of cluster {} is {}: {}", move.slug(), move.state(), e.getMessage());
      transactions.change(tx -> tx.change("moves/failed", e.getMessage(), move.id(), move.state()));
      return Optional.empty();
    }
  }

  private Optional<Move> take(String cell, String step, Move move, String next) throws IOException {
    try (var calls = calls(cell, move)) {
      calls.take(step);
    }
    return advance(move, next);
  }

  /** Makes the target serve the cluster; false if it has lost the copy. */
  private boolean isAdmitted(Move move) throws IOException {
    try (var target = calls(move.target(), move)) {
      return !target.take("admit").path("lost").asBoolean(false);
    }
  }

  private Optional<Move> undoForLostCopy(Move move) {
    return undo(move, "the database of cell %s has lost the copy".formatted(move.target()));
  }

  /** The last step that can be undone. A cluster that has moved on or is deleted needs no copy. */
  private Optional<Move> prepareRelease(Move move) throws IOException {
    boolean needsCopy =
        transactions.read(tx -> tx.holds("moves/stays_on", move.clusterId(), move.target()));
    if (needsCopy && !isAdmitted(move)) {
      return undoForLostCopy(move);
    }
    try (var source = calls(move.source(), move);
        var target = calls(move.target(), move)) {
      if (needsCopy) {
        // While the source is down, no attempt costs the target a WAL file.
        source.take("inspect");
        target.take("archive");
      }
      return copyHistory(move, source, target);
    }
  }

  private Optional<Move> copy(Move move) {
    try (var source = calls(move.source(), move);
        var target = calls(move.target(), move)) {
      var copied = Json.object();
      var after = copyAhead(move, source, target, copied);
      requireNoLoss(move, source);
      source.take("close");
      // The cluster may have got its first encrypted queue meanwhile.
      target.take("expect", source.take("describe"));
      add(copied, source.copyRest(target, after));
      // A push of this cluster that was spooled meanwhile stays there, and undoes the move.
      source.awaitEmptySpools();
      return transactions.write(tx -> decide(tx, move, copied.toString(), null));
    } catch (IOException e) {
      return undo(move, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Copies segments in rounds while the source serves the cluster; each round copies those that
   * arrived during the previous one. Returns the mark from which the final copy continues; null if
   * the brokers copy all at once.
   */
  private static String copyAhead(Move move, MoveCalls source, MoveCalls target, ObjectNode copied)
      throws IOException {
    requireNoLoss(move, source);
    String after = null;
    long describedMicros = 0;
    long lastNanos = Long.MAX_VALUE;
    for (int round = 0; round < COPIES_AHEAD_MAX; round++) {
      long beganNanos = System.nanoTime();
      var description = source.describe(describedMicros);
      describedMicros = description.path("clockMicros").asLong(0);
      target.take("expect", description);
      if (round == 0) {
        // A target that is recovered from its archive then never takes the cluster for a new one,
        // whose pushes it would confirm.
        target.take("archive");
        beganNanos = System.nanoTime();
      }
      if (!description.has("copiesAhead")) {
        break;
      }
      var stored = source.copyAhead(target, after);
      after = stored.remove("after").asString();
      add(copied, stored);
      long tookNanos = System.nanoTime() - beganNanos;
      // Each round visits every partition, so with many of them the rounds stop getting shorter.
      if (tookNanos < SHORT_COPY_NANOS || tookNanos > lastNanos - lastNanos / 8) {
        break;
      }
      lastNanos = tookNanos;
    }
    return after;
  }

  private static void requireNoLoss(Move move, MoveCalls source) throws IOException {
    if (!move.dropEphemeral() && source.hasEphemeralQueues()) {
      throw new IOException(
          "the cluster has ephemeral queues, whose messages a move loses; --drop-ephemeral accepts"
              + " that");
    }
    source.awaitEmptySpools();
  }

  private Optional<Move> copyHistory(Move move, MoveCalls source, MoveCalls target)
      throws IOException {
    var copied = ((ObjectNode) move.copied()).deepCopy().put(HISTORY_TABLE, 0);
    add(copied, source.copyHistory(target));
    var state = move.state();
    return transactions.write(tx ->
        tx.one("moves/advance", Move.class, state, copied.toString(), null, move.id(), state));
  }

  /** Adds numbers of rows by table. */
  private static void add(ObjectNode sums, ObjectNode rows) {
    rows.forEachEntry((table, more) -> sums.put(table, sums.path(table).asLong(0) + more.asLong()));
  }

  private Optional<Move> undo(Move move, String why) {
    LOG.warn("the move of cluster {} is undone: {}", move.slug(), why);
    return transactions.write(tx -> decide(tx, move, null, why));
  }

  private Optional<Move> advance(Move move, String state) {
    return transactions.write(
        tx -> tx.one("moves/advance", Move.class, state, null, null, move.id(), move.state()));
  }

  /** Places the cluster on the target, or on the source where there is a reason to undo. */
  private static Optional<Move> decide(Mutation tx, Move move, String copied, String whyUndone)
      throws SQLException {
    boolean moved = whyUndone == null;
    var state = moved ? "switched" : "undoing";
    var next =
        tx.one("moves/advance", Move.class, state, copied, whyUndone, move.id(), move.state());
    if (next.isPresent()) {
      tx.change("moves/switch", moved ? move.target() : move.source(), move.clusterId());
      tx.clusterChanged(move.clusterId(), move.slug());
      // Tenants may read the audit trail, so it leaves out reasons, which name brokers.
      var meta = Json.object().put("from", move.source()).put("to", move.target());
      var cluster = new AuditSubject(move.tenantId(), move.clusterId(), move.slug());
      tx.auditSystem(cluster, moved ? "cluster_moved" : "cluster_move_undone", meta);
    }
    return next;
  }

  private MoveCalls calls(String cell, Move move) {
    var resolved = transactions.read(tx -> Cells.toCall(tx, cell));
    return new MoveCalls(resolved, move.brokerTenantUuid(), move.id(), move.maxSeconds());
  }
}
