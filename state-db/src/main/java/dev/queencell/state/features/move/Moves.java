package dev.queencell.state.features.move;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Rehearsal;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/**
 * Starts moves of clusters between cells (installations), and reads their progress; {@link Mover}
 * runs them. A cluster is a tenant's set of queues.
 */
public final class Moves {
  /**
   * The state of a cluster's move to another cell.
   *
   * @param maxSeconds the time limit of a copy
   * @param dropEphemeral whether the messages of ephemeral queues may be lost
   * @param copied the numbers of copied rows by table, from the switch on
   * @param lastError the error of a step that is being retried
   */
  public record Move(
      long id,
      UUID clusterId,
      String slug,
      UUID tenantId,
      UUID brokerTenantUuid,
      String source,
      String target,
      int maxSeconds,
      boolean dropEphemeral,
      String state,
      JsonNode copied,
      String undoneBecause,
      String lastError) {
    /** Whether the cluster has yet to settle on one of the two cells. */
    boolean holdsCluster() {
      return Set.of("waiting", "copying", "switched", "undoing").contains(state);
    }
  }

  private Moves() {}

  /** The newest move of a cluster. */
  public static Optional<Move> last(Tx tx, UUID clusterId) throws SQLException {
    return tx.one("moves/last", Move.class, clusterId);
  }

  /** Starts a move, or finds the running one to that cell; empty if the cluster needs no move. */
  public static Optional<Move> begin(
      Mutation tx, UUID clusterId, String cell, long maxSeconds, boolean dropEphemeral)
      throws SQLException {
    tx.change("moves/take_turn");
    var cluster = Clusters.lock(tx, clusterId);
    var target = Cells.toCall(tx, cell).slug();
    var last = last(tx, clusterId);
    var same = last.filter(move -> move.target().equals(target));
    boolean underWay = last.filter(Move::holdsCluster).isPresent();
    if (underWay && same.isEmpty()) {
      throw Refusal.conflict(
          "cluster %s is moving to cell %s".formatted(cluster.slug(), last.get().target()));
    }
    if (underWay || cluster.cell().equals(target)) {
      return same;
    }
    requireMovable(tx, cluster);
    var rival = rival(tx, List.of(cluster.cell(), target));
    if (rival.isPresent()) {
      throw Refusal.conflict(rival.get());
    }
    return insert(tx, cluster, target, maxSeconds, dropEphemeral);
  }

  /**
   * Starts a move off a cell, to where a new cluster would go, or finds the running move. Empty if
   * the cluster is elsewhere already.
   *
   * @throws HttpProblem 503 {@code moving} while another move or a backup uses one of the two cells
   */
  public static Optional<Move> beginLeaving(
      Mutation tx, UUID clusterId, String cell, long maxSeconds, boolean dropEphemeral)
      throws SQLException {
    tx.change("moves/take_turn");
    var cluster = Clusters.lock(tx, clusterId);
    var running = last(tx, clusterId).filter(Move::holdsCluster);
    if (running.isPresent() || !cluster.cell().equals(Cells.toCall(tx, cell).slug())) {
      return running;
    }
    requireMovable(tx, cluster);
    var target = Cells.nextFor(tx, cluster);
    var cells = List.of(cluster.cell(), target);
    var backup =
        tx.one("backups/running", String.class, cells).map("cell %s is being backed up"::formatted);
    var obstacle = rival(tx, cells).or(() -> backup);
    if (obstacle.isPresent()) {
      throw new HttpProblem(503, obstacle.get(), "moving", 1);
    }
    return insert(tx, cluster, target, maxSeconds, dropEphemeral);
  }

  private static Optional<Move> insert(
      Mutation tx, Clusters.Cluster cluster, String target, long maxSeconds, boolean dropEphemeral)
      throws SQLException {
    tx.change("moves/begin", cluster.cell(), target, maxSeconds, dropEphemeral, cluster.id());
    var meta = Json.object().put("from", cluster.cell()).put("to", target);
    tx.audit(AuditSubject.of(cluster), "cluster_move_begun", meta);
    return last(tx, cluster.id());
  }

  private static void requireMovable(Tx tx, Clusters.Cluster cluster) throws SQLException {
    Rehearsal.requireInReach(tx, cluster.cell());
    cluster.requireStaying();
    if (cluster.brokerTenantUuid().equals(Clusters.DEFAULT_NAMESPACE)) {
      throw Refusal.conflict(
          "cluster %s is the broker's default namespace, which can't be moved"
              .formatted(cluster.slug()));
    }
  }

  /** The reason to refuse a move between these cells, if one of them has another move. */
  private static Optional<String> rival(Tx tx, List<String> cells) throws SQLException {
    return tx.one("moves/rival", String.class, cells)
        .map("a cell allows one move at a time, and cluster %s is moving"::formatted);
  }
}
