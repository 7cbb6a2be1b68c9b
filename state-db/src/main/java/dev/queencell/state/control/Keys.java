package dev.queencell.state.control;

import dev.queencell.http.Json;
import dev.queencell.http.sql.Tx;
import dev.queencell.http.token.Sha256;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/** API keys: issued, checked, revoked. The text of a key is never stored. */
public final class Keys {
  /**
   * What an issue asks for.
   *
   * @param keyHash of a key that the caller minted; null mints one here
   */
  public record Issue(String name, String keyHash, List<String> scopes) {}

  /**
   * What an issue gave.
   *
   * @param text the key, this once; null when it existed or the caller minted it
   */
  public record Issued(UUID id, boolean existed, String text) {
    @Override
    public String toString() {
      return "Issued[" + id + ", existed=" + existed + "]";
    }
  }

  private record Known(UUID id, UUID clusterId, boolean revoked) {}

  /** A key and whose it is, its row held. */
  record Owned(
      String name,
      String keyHash,
      List<String> scopes,
      boolean revoked,
      UUID replacedBy,
      String expiresAt,
      UUID clusterId,
      UUID tenantId) {}

  public static final List<String> SCOPES = List.of("produce", "consume", "admin", "read");

  private static final int LISTED_MAX = 1000;

  private final Ledger ledger;

  public Keys(Ledger ledger) {
    this.ledger = ledger;
  }

  /**
   * The keys that a cluster has or had, oldest first, without their hashes. Times are RFC 3339
   * texts, null where they never came.
   */
  public List<ObjectNode> list(UUID clusterId) {
    return ledger.read(tx -> tx.list("keys/of_cluster", ObjectNode.class, clusterId, LISTED_MAX));
  }

  /** What a key is known by: the lower-case hex SHA-256 of its text. */
  public static String hash(String text) {
    return Sha256.hex(text);
  }

  /**
   * Issues a key; asking again with the same hash finds it.
   *
   * @param by who does it at the console, or null
   */
  public Issued issue(UUID clusterId, Issue wanted, UUID by) {
    return ledger.write(
        mutation -> {
          var cluster = Clusters.lock(mutation.tx(), clusterId);
          var issued = issue(mutation, cluster, wanted);
          if (!issued.existed()) {
            mutation.audit(
                by,
                cluster.tenantId(),
                clusterId,
                "api_key_issued",
                issued.id().toString(),
                Json.object().put("name", wanted.name()));
          }
          return issued;
        });
  }

  /** Revokes a key; answers whether it already was. */
  public boolean revoke(UUID id) {
    return ledger.write(
        mutation -> {
          var key = lock(mutation.tx(), id);
          if (!key.revoked()) {
            revoke(mutation, id, key, null);
          }
          return key.revoked();
        });
  }

  /**
   * Revokes a key of one cluster for a person at the console.
   *
   * @return false where the cluster has no such live key
   */
  public boolean revokeOf(UUID clusterId, UUID id, UUID by) {
    return ledger.write(
        mutation -> {
          var key =
              mutation
                  .tx()
                  .one("keys/lock_by_id", Owned.class, id)
                  .filter(known -> !known.revoked() && known.clusterId().equals(clusterId));
          if (key.isPresent()) {
            revoke(mutation, id, key.get(), by);
          }
          return key.isPresent();
        });
  }

  /** Looks hashes up, answering in their order: whether each is live, and whose. */
  public List<ObjectNode> check(List<String> keyHashes) {
    return ledger.read(tx -> tx.list("keys/check", ObjectNode.class, keyHashes));
  }

  static Owned lock(Tx tx, UUID id) throws SQLException {
    return tx.one("keys/lock_by_id", Owned.class, id)
        .orElseThrow(() -> Refusal.keyUnknown(id.toString()));
  }

  /**
   * Revokes a key inside a running mutation.
   *
   * @param by who does it at the console, or null
   */
  static void revoke(Mutation mutation, UUID id, Owned key, UUID by) throws SQLException {
    mutation.tx().change("keys/revoke", id);
    mutation.audit(
        by, key.tenantId(), key.clusterId(), "api_key_revoked", id.toString(), Json.object());
    mutation.keyChanged(key.clusterId(), key.keyHash());
  }

  /** Issues inside a running mutation, without an audit row of its own. */
  static Issued issue(Mutation mutation, Clusters.Cluster cluster, Issue wanted)
      throws SQLException {
    Clusters.refuseDeleting(cluster);
    var minted = wanted.keyHash() == null ? KeyText.mint(cluster.cell()) : null;
    var hash = minted == null ? wanted.keyHash() : minted.hash();
    var id =
        mutation
            .tx()
            .one("keys/insert", UUID.class, cluster.id(), wanted.name(), hash, wanted.scopes());
    if (id.isPresent()) {
      mutation.keyChanged(cluster.id(), hash);
      return new Issued(id.get(), false, minted == null ? null : minted.text());
    }
    var known = mutation.tx().one("keys/by_hash", Known.class, hash).orElseThrow();
    if (!known.clusterId().equals(cluster.id())) {
      throw Refusal.conflict("key_hash: that key belongs to another cluster");
    }
    if (known.revoked()) {
      throw Refusal.conflict("key_hash: that key was revoked and stays so; mint another");
    }
    return new Issued(known.id(), true, null);
  }
}
