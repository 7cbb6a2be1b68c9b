package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Rotates an API key: issues a new key with the same name, scopes and grants. The old key stays
 * valid for an overlap period in which its users switch, and is then revoked automatically.
 */
public final class KeyRotation {
  /**
   * The new key that a rotation has issued.
   *
   * @param oldExpiresAt when the old key expires, RFC 3339
   */
  public record Rotated(Keys.Issued issued, String oldExpiresAt) {}

  private static final int EXPIRED_ROWS_MAX = 200;

  private KeyRotation() {}

  /**
   * Rotates a key. For a key that was already rotated, returns its successor without the key's
   * text.
   *
   * @param keyHash the hash of a key that the caller generated; null generates one here
   * @param overlapSeconds how long the old key stays valid; 0 revokes it in this call
   * @throws HttpProblem 409 for a revoked key
   */
  public static Rotated rotate(Mutation tx, Keys.Key old, String keyHash, long overlapSeconds)
      throws SQLException {
    if (old.replacedBy() != null) {
      return new Rotated(new Keys.Issued(old.replacedBy(), true, null), old.expiresAt());
    }
    if (old.revoked()) {
      throw Refusal.conflict("key " + old.id() + " is revoked; issue a new one");
    }
    var wanted = new Keys.Issue(old.name(), keyHash, old.scopes(), old.grants());
    var issued = Keys.insert(tx, Clusters.lock(tx, old.clusterId()), wanted);
    if (issued.id().equals(old.id())) {
      throw Refusal.conflict("key_hash: the new API key must differ from the one being rotated")
          .about("key_hash");
    }
    var ends =
        tx.one("keys/replace", String.class, issued.id(), overlapSeconds, old.id()).orElseThrow();
    var meta = Json.object().put("new_key", issued.id().toString()).put("old_expires_at", ends);
    tx.audit(old.target(), "api_key_rotated", meta);
    if (overlapSeconds == 0) {
      Keys.revoke(tx, old);
    }
    return new Rotated(issued, ends);
  }

  /** Revokes the keys whose overlap has ended. */
  public static void expire(Mutation tx) throws SQLException {
    for (var id : tx.list("keys/expired", UUID.class, EXPIRED_ROWS_MAX)) {
      var key = Keys.lock(tx, id).orElseThrow();
      tx.change("keys/expire", id);
      tx.auditSystem(key.target(), "api_key_expired", Json.object());
      tx.keyChanged(key.clusterId(), key.keyHash());
    }
  }
}
