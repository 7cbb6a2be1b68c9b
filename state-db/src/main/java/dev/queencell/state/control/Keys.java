package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Issues, looks up and revokes API keys. Only a key's hash is stored. */
public final class Keys {
  /**
   * A request for an API key.
   *
   * @param keyHash the hash of a key that the caller generated; null generates one here
   * @param scopes empty for a key with grants
   * @param grants their JSON; null for a key with scopes
   * @param id the id that the caller chose; null for a random one
   */
  public record Issue(String name, String keyHash, List<String> scopes, String grants, UUID id) {
    public Issue(String name, String keyHash, List<String> scopes, String grants) {
      this(name, keyHash, scopes, grants, null);
    }

    public Issue withId(UUID chosen) {
      return new Issue(name, keyHash, scopes, grants, chosen);
    }
  }

  /**
   * An API key that was issued or already existed.
   *
   * @param text the key, returned only this once; null when it existed or the caller generated it
   */
  public record Issued(UUID id, boolean existed, String text) {
    @Override
    public String toString() {
      return "Issued[" + id + ", existed=" + existed + "]";
    }
  }

  private record Known(UUID id, UUID clusterId, String grants, boolean revoked) {}

  /** An API key with the cluster that owns it, read under a row lock. */
  public record Key(
      UUID id,
      String name,
      String keyHash,
      List<String> scopes,
      String grants,
      boolean revoked,
      UUID replacedBy,
      String expiresAt,
      UUID clusterId,
      UUID tenantId) {
    AuditSubject target() {
      return new AuditSubject(tenantId, clusterId, id);
    }
  }

  public static final List<String> SCOPES = List.of("produce", "consume", "admin", "read");

  private Keys() {}

  /** Issues a key; a repeated request with the same hash returns the existing key. */
  public static Issued issue(Mutation tx, UUID clusterId, Issue wanted) throws SQLException {
    var cluster = Clusters.lock(tx, clusterId);
    var issued = insert(tx, cluster, wanted);
    if (!issued.existed()) {
      var meta = Json.object().put("name", wanted.name());
      tx.audit(AuditSubject.in(cluster, issued.id()), "api_key_issued", meta);
    }
    return issued;
  }

  /** Locks the key's row and reads it. */
  public static Optional<Key> lock(Tx tx, UUID id) throws SQLException {
    return tx.one("keys/lock_by_id", Key.class, id);
  }

  /** Revokes a key; returns whether it was already revoked. */
  public static boolean revoke(Mutation tx, Key key) throws SQLException {
    if (!key.revoked()) {
      tx.change("keys/revoke", key.id());
      tx.audit(key.target(), "api_key_revoked", Json.object());
      tx.keyChanged(key.clusterId(), key.keyHash());
    }
    return key.revoked();
  }

  /** Issues a key without an audit row of its own. */
  static Issued insert(Mutation tx, Clusters.Cluster cluster, Issue wanted) throws SQLException {
    Clusters.refuseDeleting(cluster);
    var minted = wanted.keyHash() == null ? KeyText.mint(cluster.cell()) : null;
    var hash = minted == null ? wanted.keyHash() : minted.hash();
    var id =
        tx.one(
            "keys/insert",
            UUID.class,
            wanted.id() == null ? UUID.randomUUID() : wanted.id(),
            cluster.id(),
            wanted.name(),
            hash,
            wanted.scopes(),
            wanted.grants(),
            minted == null);
    if (id.isPresent()) {
      tx.keyCreated(cluster.id(), hash);
      if (tx.person() != null) {
        tx.change("keys/set_creator", tx.person(), id.get());
      }
      return new Issued(id.get(), false, minted == null ? null : minted.text());
    }
    var known =
        tx.one("keys/by_hash", Known.class, hash)
            .orElseThrow(() ->
                Refusal.conflict("key_id: that id belongs to another API key").about("key_id"));
    if (!known.clusterId().equals(cluster.id())) {
      throw Refusal.conflict("key_hash: that API key belongs to another cluster").about("key_hash");
    }
    if (known.revoked()) {
      throw Refusal.conflict(
              "key_hash: that API key was revoked and can't be reused; generate a new one")
          .about("key_hash");
    }
    if (wanted.id() != null && !wanted.id().equals(known.id())) {
      throw Refusal.conflict("key_id: that API key has another id").about("key_id");
    }
    if (wanted.grants() != null && !hasGrants(known, wanted.grants())) {
      throw Refusal.conflict(
              "key_hash: that API key exists without these grants; generate a new one")
          .about("key_hash");
    }
    return new Issued(known.id(), true, null);
  }

  private static boolean hasGrants(Known key, String grants) {
    return key.grants() != null
        && Json.mapper().readTree(key.grants()).equals(Json.mapper().readTree(grants));
  }
}
