package dev.queencell.state.control;

import at.favre.lib.crypto.bcrypt.BCrypt;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.sql.Tx;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** People of a tenant, their passwords, and the roles that they begin with. */
public final class Users {
  /**
   * What a call asks for.
   *
   * @param id null has one chosen
   * @param email null for nobody
   */
  public record Wanted(UUID id, String email, String role) {}

  /**
   * What came of it.
   *
   * @param passwordSet by this call
   * @param canLogin with a password or a verified identity
   */
  record Ensured(UUID id, boolean created, boolean passwordSet, boolean canLogin) {}

  private record Known(UUID id, UUID tenantId, boolean hasPassword) {}

  private static final int PASSWORD_BYTES_MIN = 8;

  /** What bcrypt looks at; the rest of a longer password would count for nothing. */
  public static final int PASSWORD_BYTES_MAX = 72;

  /** 2^10 rounds: about 50 ms, which is the point. */
  private static final int BCRYPT_COST = 10;

  private static final Semaphore HASHING_TURNS = new Semaphore(1, true);
  private static final long HASHING_WAIT_SECONDS = 30;

  private Users() {}

  /**
   * Makes or finds the user and gives it the role on the cluster. A password of a known user is
   * only set where there was none: a repeated call must not undo a change made since.
   *
   * @param hash of the wanted password, or null; made outside the transaction
   */
  static Ensured ensure(Tx tx, Clusters.Cluster cluster, Wanted wanted, String hash)
      throws SQLException {
    if (wanted.email() == null) {
      return new Ensured(null, false, false, false);
    }
    var id = wanted.id() == null ? UUID.randomUUID() : wanted.id();
    var made =
        tx.one("tenants/insert_user", UUID.class, id, cluster.tenantId(), wanted.email(), hash);
    if (made.isPresent()) {
      tx.change("tenants/grant_role", made.get(), cluster.id(), wanted.role());
      return new Ensured(made.get(), true, hash != null, hash != null);
    }
    var known =
        tx.one("tenants/user_by_email", Known.class, wanted.email())
            .orElseThrow(() -> Refusal.conflict("user_id: that id belongs to another email"));
    if (!known.tenantId().equals(cluster.tenantId())) {
      throw Refusal.conflict("email: that address belongs to another tenant");
    }
    if (wanted.id() != null && !wanted.id().equals(known.id())) {
      throw Refusal.conflict("user_id: that email has another id");
    }
    boolean sets = hash != null && !known.hasPassword();
    if (sets) {
      tx.change("tenants/set_password", hash, known.id());
    }
    tx.change("tenants/grant_role", known.id(), cluster.id(), wanted.role());
    boolean canLogin =
        sets
            || known.hasPassword()
            || tx.one("tenants/has_identity", Boolean.class, known.id()).orElseThrow();
    return new Ensured(known.id(), false, sets, canLogin);
  }

  /**
   * Hashes slowly, on purpose; call it while no transaction is open. Waits for its turn, so that
   * many calls at once leave the processors to those who need no hash.
   *
   * @param password null has no hash
   * @throws HttpProblem 400 for an unusable password, 503 {@code unavailable} when the turn does
   *     not come
   */
  static String hash(String password) {
    if (password == null) {
      return null;
    }
    int bytes = password.getBytes(StandardCharsets.UTF_8).length;
    if (bytes < PASSWORD_BYTES_MIN || bytes > PASSWORD_BYTES_MAX) {
      throw Refusal.invalid(
          "password is %d bytes; it takes %d to %d"
              .formatted(bytes, PASSWORD_BYTES_MIN, PASSWORD_BYTES_MAX));
    }
    if (!await(HASHING_TURNS)) {
      throw new HttpProblem(503, "too many passwords to hash at once; try again", "unavailable");
    }
    try {
      return BCrypt.withDefaults().hashToString(BCRYPT_COST, password.toCharArray());
    } finally {
      HASHING_TURNS.release();
    }
  }

  /** Whether the hash is of this password; as slow as {@link #hash}. */
  static boolean matches(String password, String hash) {
    return password.getBytes(StandardCharsets.UTF_8).length <= PASSWORD_BYTES_MAX
        && BCrypt.verifyer().verify(password.toCharArray(), hash).verified;
  }

  private static boolean await(Semaphore turns) {
    try {
      return turns.tryAcquire(HASHING_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
