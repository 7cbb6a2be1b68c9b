package dev.queencell.state.features.move;

import dev.queencell.platform.Json;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Clusters.Cluster;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Rehearsal;
import dev.queencell.state.control.TransactionRunner;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Finds the clusters (tenants' sets of queues) whose data is not where the tenant state places
 * them, and mends that; see {@link Placement}. Thread-safe.
 */
public record Placements(TransactionRunner transactions) {
  private static final int PAGE_ROWS = 2_000;

  /** A cluster as the tenant state has it. */
  private record Place(
      UUID namespace,
      String slug,
      String cell,
      long lastMove,
      Placement.Departure lastDeparture,
      List<Long> undoneMoves) {}

  /** The moves at one time. */
  private record Horizon(long lastId, List<Long> unfinishedIds) {
    boolean hadEnded(long move) {
      return move <= lastId && !unfinishedIds.contains(move);
    }
  }

  /**
   * Lists the differences in one page of namespaces, and changes nothing. Leaves out the clusters
   * that move meanwhile.
   *
   * @param skipped cells that are taken for silent without a call
   */
  public ObjectNode check(UUID from, Set<String> skipped) {
    var horizon = horizon();
    var survey = Survey.ofPage(transactions, skipped, from, PAGE_ROWS);
    var page = Json.object().putPOJO("next_from", survey.next());
    List.of("moved", "lost", "stale", "unknown", "silent").forEach(page::putArray);
    var unknown = new LinkedHashMap<>(survey.copies());
    for (var place :
        transactions.list("moves/places", Place.class, List.copyOf(unknown.keySet()))) {
      unknown.remove(place.namespace);
      if (horizon.hadEnded(place.lastMove)) {
        addDifferences(page, place.slug, placement(place, survey));
      }
    }
    for (var copy :
        unknown.values().stream().flatMap(List::stream).filter(Copy::hasData).toList()) {
      add(page, "unknown", copy.cell()).put("broker_tenant_uuid", copy.namespace().toString());
    }
    survey.failures().forEach((cell, why) -> add(page, "silent", cell).put("error", why));
    return page;
  }

  private static void addDifferences(ObjectNode page, String slug, Placement placement) {
    var cell = placement.cell();
    placement
        .newerCopy()
        .ifPresent(
            copy -> add(page, "moved", cell).put("cluster", slug).put("data_on", copy.cell()));
    placement
        .lostAfter()
        .ifPresent(
            left -> add(page, "lost", cell).put("cluster", slug).put("last_on", left.cell()));
    for (var copy : placement.staleCopies()) {
      add(page, "stale", cell)
          .put("cluster", slug)
          .put("copy_on", copy.cell())
          .put("served", copy.isServed());
    }
  }

  private static ObjectNode add(ObjectNode page, String list, String cell) {
    return page.withArrayProperty(list).addObject().put("cell", cell);
  }

  /**
   * Assigns a cluster to the cell that has its present data, or to any cell if none has, which
   * accepts that loss. Other cells keep their copies, but close them, so that they take no push and
   * fire no timer.
   */
  public Cluster repoint(Cluster cluster, String cell) {
    var target = transactions.read(tx -> Cells.toCall(tx, cell)).slug();
    transactions.change(tx -> Rehearsal.requireInReach(tx, cluster.cell()));
    // Every broker has a default namespace of its own.
    if (!cluster.brokerTenantUuid().equals(Clusters.DEFAULT_NAMESPACE)) {
      var placement = placementOf(cluster, target);
      requirePresentData(cluster, placement, target);
      if (placement.lostAfter().isPresent()) {
        acceptLoss(cluster, placement, target);
        placement = placementOf(cluster, target);
      }
      placement.copiesOlderThan(target).stream()
          .filter(Copy::isServed)
          .forEach(copy -> take(copy, "close"));
    }
    return transactions.write(tx -> {
      tx.change("moves/take_turn");
      var known = Clusters.lock(tx, cluster.id());
      if (!known.cell().equals(cluster.cell()) || tx.holds("moves/is_unfinished", known.id())) {
        throw moving(cluster);
      }
      if (!known.cell().equals(target)) {
        tx.change("moves/switch", target, known.id());
        tx.clusterChanged(known);
        var meta = Json.object().put("from", known.cell()).put("to", target);
        tx.audit(AuditSubject.of(known), "cluster_repointed", meta);
      }
      return Clusters.get(tx, known.id());
    });
  }

  private static void requirePresentData(Cluster cluster, Placement placement, String target) {
    var holder = placement.newerCopy().map(Copy::cell).orElse(placement.cell());
    if (!holder.equals(target) && placement.lostAfter().isEmpty()) {
      throw Refusal.conflict(
          "the data of cluster %s is on cell %s, not on cell %s; only a move copies it"
              .formatted(cluster.slug(), holder, target));
    }
    boolean isLost = placement.lostAfter().isPresent();
    if (!placement
        .copyOn(target)
        .map(copy -> copy.isServed() || (isLost && copy.canReopen()))
        .orElse(true)) {
      throw Refusal.conflict("cluster %s has left cell %s".formatted(cluster.slug(), target));
    }
  }

  /** Makes a cell serve what it has of a cluster, as if the lost move had brought that. */
  private void acceptLoss(Cluster cluster, Placement placement, String target) {
    var namespace = cluster.brokerTenantUuid();
    placement
        .copyOn(target)
        .filter(Copy::canReopen)
        .ifPresent(copy -> take(target, namespace, copy.move(), "reopen"));
    take(target, namespace, placement.lostAfter().orElseThrow().move(), "reopen");
    var meta = Json.object().put("cell", target);
    transactions.change(tx -> tx.audit(AuditSubject.of(cluster), "cluster_loss_accepted", meta));
  }

  /** Deletes the outdated copy that a cell has of a cluster; false if it has none. */
  public boolean deleteStale(Cluster cluster, String cell) {
    var slug = transactions.read(tx -> Cells.toCall(tx, cell)).slug();
    var placement = placementOf(cluster, slug);
    var copy = placement.copyOn(slug).filter(Copy::isKept).orElse(null);
    if (copy == null) {
      return false;
    }
    if (!placement.staleCopies().contains(copy)) {
      throw Refusal.conflict(
          "cell %s may have the present data of cluster %s; see tenant.sh cells --check"
              .formatted(slug, cluster.slug()));
    }
    var meta = Json.object().put("cell", slug);
    transactions.change(tx -> tx.audit(AuditSubject.of(cluster), "stale_copy_deleted", meta));
    if (copy.isServed()) {
      take(copy, "close");
    }
    take(copy, "release");
    return true;
  }

  /**
   * Runs a step of a move that has only a source. Its id follows the copy's last one directly, so
   * the broker refuses the step if a real move has come in between.
   */
  private void take(Copy copy, String step) {
    take(copy.cell(), copy.namespace(), copy.isServed() ? copy.move() + 1 : copy.move(), step);
  }

  private void take(String slug, UUID namespace, long move, String step) {
    var cell = transactions.read(tx -> Cells.toCall(tx, slug));
    try (var calls = new MoveCalls(cell, namespace, move, 0)) {
      calls.take(step);
    } catch (IOException e) {
      throw Refusal.unavailable(e.getMessage());
    }
  }

  /** Fails if the cluster is moving, or if the needed cell does not respond. */
  private Placement placementOf(Cluster cluster, String neededCell) {
    var namespace = cluster.brokerTenantUuid();
    var horizon = horizon();
    var survey = Survey.ofPage(transactions, Set.of(), namespace, 1);
    if (survey.failures().containsKey(neededCell)) {
      throw Refusal.unavailable(survey.failures().get(neededCell));
    }
    return transactions.list("moves/places", Place.class, List.of(namespace)).stream()
        .filter(place -> horizon.hadEnded(place.lastMove))
        .map(place -> placement(place, survey))
        .findFirst()
        .orElseThrow(() -> moving(cluster));
  }

  private static Placement placement(Place place, Survey survey) {
    var copies = survey.copies().getOrDefault(place.namespace, List.of());
    return new Placement(
        place.cell,
        place.lastMove,
        place.lastDeparture,
        place.undoneMoves,
        copies,
        survey.failures().keySet());
  }

  private Horizon horizon() {
    return transactions.list("moves/horizon", Horizon.class).getFirst();
  }

  private static RuntimeException moving(Cluster cluster) {
    return Refusal.conflict("cluster %s is moving".formatted(cluster.slug()));
  }
}
