package dev.queencell.state.control;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;

/**
 * Replaces a key by a new one with the same name and scopes, while the old one works on for an
 * overlap in which its users change over. An ended overlap revokes the old key like a call would.
 * Thread-safe.
 */
public final class KeyRotation {
  /**
   * What a rotation gave.
   *
   * @param oldExpiresAt when the old key ends, RFC 3339
   */
  public record Rotated(Keys.Issued issued, String oldExpiresAt) {}

  private record Expired(UUID id, String keyHash, UUID clusterId, UUID tenantId) {}

  /** A month: long enough for the slowest change-over, short enough to be one. */
  public static final long OVERLAP_SECONDS_MAX = 31L * 86_400;

  public static final long OVERLAP_SECONDS_DEFAULT = 86_400;

  private static final int EXPIRED_ROWS_MAX = 200;

  private final Ledger ledger;

  public KeyRotation(Ledger ledger) {
    this.ledger = ledger;
  }

  /**
   * Rotates a key. A key that was rotated answers its successor, without the text.
   *
   * @param keyHash of a key that the caller minted; null mints one here
   * @param overlapSeconds how long the old key works on; 0 revokes it in this call
   * @throws HttpProblem 404 {@code key_unknown}, 409 for a revoked key
   */
  public Rotated rotate(UUID id, String keyHash, long overlapSeconds) {
    return ledger.write(mutation -> rotate(mutation, id, keyHash, overlapSeconds, null));
  }

  /**
   * Rotates a key of one cluster for a person at the console.
   *
   * @return nothing where the cluster has no such key
   */
  public Optional<Rotated> rotateOf(UUID clusterId, UUID id, long overlapSeconds, UUID by) {
    return ledger.write(
        mutation -> {
          var key = mutation.tx().one("keys/lock_by_id", Keys.Owned.class, id);
          return key.isPresent() && key.get().clusterId().equals(clusterId)
              ? Optional.of(rotate(mutation, id, null, overlapSeconds, by))
              : Optional.empty();
        });
  }

  private static Rotated rotate(
      Mutation mutation, UUID id, String keyHash, long overlapSeconds, UUID by)
      throws SQLException {
    var tx = mutation.tx();
    var old = Keys.lock(tx, id);
    if (old.replacedBy() != null) {
      return new Rotated(new Keys.Issued(old.replacedBy(), true, null), old.expiresAt());
    }
    if (old.revoked()) {
      throw Refusal.conflict("key " + id + " is revoked; issue a new one");
    }
    var cluster = Clusters.lock(tx, old.clusterId());
    var wanted = new Keys.Issue(old.name(), keyHash, old.scopes());
    var issued = Keys.issue(mutation, cluster, wanted);
    if (issued.id().equals(id)) {
      throw Refusal.conflict("key_hash: that is the key to be rotated");
    }
    var ends =
        tx.one("keys/replace", String.class, issued.id(), (double) overlapSeconds, id)
            .orElseThrow();
    mutation.audit(
        by,
        cluster.tenantId(),
        cluster.id(),
        "api_key_rotated",
        id.toString(),
        Json.object().put("new_key", issued.id().toString()).put("old_expires_at", ends));
    if (overlapSeconds == 0) {
      Keys.revoke(mutation, id, old, by);
    }
    return new Rotated(issued, ends);
  }

  /** Revokes the keys whose overlap has ended. */
  public void expire() {
    ledger.change(
        mutation -> {
          for (var key : mutation.tx().list("keys/expired", Expired.class, EXPIRED_ROWS_MAX)) {
            mutation.tx().change("keys/expire", key.id());
            mutation.auditSystem(
                key.tenantId(),
                key.clusterId(),
                "api_key_expired",
                key.id().toString(),
                Json.object());
            mutation.keyChanged(key.clusterId(), key.keyHash());
          }
        });
  }
}
