package dev.queencell.state.control;

import at.favre.lib.crypto.bcrypt.BCrypt;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import dev.queencell.platform.share.LongWork;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Creates a tenant's users with their initial roles, and hashes and checks passwords. */
public final class Users {
  /**
   * A request to create a user with a role.
   *
   * @param id null generates one
   * @param email null for no user
   */
  public record Wanted(UUID id, String email, String role) {}

  /**
   * A user that was found or created.
   *
   * @param passwordSet whether this call set the password
   * @param canLogin whether the user has a password or a verified identity
   */
  public record Ensured(
      UUID id, boolean created, boolean passwordSet, boolean canLogin, boolean isOperator) {}

  public static final int PASSWORD_BYTES_MIN = 8;

  /** The bytes that bcrypt reads; the rest of a longer password would count for nothing. */
  private static final int PASSWORD_BYTES_MAX = 72;

  /** 2^10 rounds: about 50 ms, slow on purpose. */
  private static final int BCRYPT_COST = 10;

  private static final Semaphore HASHING_TURNS = new Semaphore(1, true);
  private static final long HASHING_WAIT_SECONDS = 30;

  private Users() {}

  /**
   * Finds or creates the user, and grants the role on the cluster. An existing user's password is
   * only set if there was none: a repeated call must not undo a change made since. The exception is
   * an unverified account that could not join the cluster with its current password.
   *
   * @param hash the hash of the requested password, or null; computed outside the transaction
   */
  static Ensured ensure(Mutation tx, Clusters.Ensured place, Wanted wanted, String hash)
      throws SQLException {
    if (wanted.email() == null) {
      return new Ensured(null, false, false, false, false);
    }
    var cluster = place.cluster();
    var made = insert(tx, cluster.tenantId(), wanted.id(), wanted.email(), hash);
    var user = made.value();
    var was = Members.lockRole(tx, cluster, user.id());
    boolean reclaims = was == null && !Members.mayJoin(tx, cluster, user);
    boolean sets = hash != null && (made.created() || !user.hasPassword() || reclaims);
    if (sets && !user.verified()) {
      user = Passwords.reset(tx, user, hash, Passwords.Origin.ofOperator(tx.person()));
    } else if (sets && !made.created()) {
      tx.change("tenants/set_password", hash, user.id());
      noteOperator(tx, user.id());
    }
    if (place.created() || made.created()) {
      Members.requireMayJoin(tx, cluster, user);
      // The audit row of the creation covers the role.
      tx.change("tenants/grant_role", user.id(), cluster.id(), wanted.role());
    } else if (!wanted.role().equals(was)) {
      Members.store(tx, cluster, user, was, wanted.role());
    }
    boolean canLogin = sets || user.hasPassword() || tx.holds("tenants/has_identity", user.id());
    return new Ensured(user.id(), made.created(), sets, canLogin, user.isOperator());
  }

  /** Finds or creates an account of a tenant, without any role. */
  public static UUID create(Mutation tx, String tenantSlug, String email, String hash)
      throws SQLException {
    var tenantId = Tenants.lock(tx, tenantSlug).tenantId();
    var made = insert(tx, tenantId, null, email, hash);
    if (made.created()) {
      tx.audit(made.value().target(), "user_created", Json.object());
    }
    return made.value().id();
  }

  /** Finds or creates an account, and locks its row; the id and the hash may be null. */
  static Made<Account> insert(Mutation tx, UUID tenantId, UUID id, String email, String hash)
      throws SQLException {
    var known = Accounts.inTenant(tx, tenantId, email);
    if (known.isEmpty() && Accounts.verified(tx, email).isPresent()) {
      throw Refusal.conflict(
              "email: that email address belongs to another tenant; invite it instead")
          .about("email");
    }
    var newId = id == null ? UUID.randomUUID() : id;
    boolean created = known.isEmpty();
    if (created && tx.change("accounts/insert", newId, tenantId, email, hash, "operator") == 0) {
      throw Refusal.conflict("user_id: that id belongs to another email").about("user_id");
    }
    if (created && hash != null) {
      noteOperator(tx, newId);
    }
    var user = Accounts.lock(tx, known.map(Account::id).orElse(newId));
    if (id != null && !id.equals(user.id())) {
      throw Refusal.conflict("user_id: that email has another id").about("user_id");
    }
    return new Made<>(user, created);
  }

  /** Records which operator's session has set an account's first password. */
  private static void noteOperator(Mutation tx, UUID accountId) throws SQLException {
    if (tx.person() != null) {
      tx.change("accounts/set_origin", accountId, "operator", tx.person());
    }
  }

  /**
   * Hashes slowly, on purpose; call it while no transaction is open. Waits for a permit, so that
   * many concurrent calls leave CPU for other requests.
   *
   * @param password null has no hash
   * @throws HttpProblem 400 for an unusable password, 503 {@code unavailable} when the wait times
   *     out
   */
  public static String hash(String password) {
    if (password == null) {
      return null;
    }
    requireHashable("password", password);
    if (!Interrupts.await(() -> HASHING_TURNS.tryAcquire(HASHING_WAIT_SECONDS, TimeUnit.SECONDS))) {
      throw Refusal.unavailable("too many passwords to hash at once; try again");
    }
    try {
      return LongWork.run(
          () -> BCrypt.withDefaults().hashToString(BCRYPT_COST, password.toCharArray()));
    } finally {
      HASHING_TURNS.release();
    }
  }

  /** Refuses, as the input {@code field}, a password that is too short or too long. */
  public static void requireHashable(String field, String password) {
    int bytes = password.getBytes(StandardCharsets.UTF_8).length;
    if (bytes < PASSWORD_BYTES_MIN || bytes > PASSWORD_BYTES_MAX) {
      throw Refusal.invalid(
              "password is %d bytes; it takes %d to %d bytes"
                  .formatted(bytes, PASSWORD_BYTES_MIN, PASSWORD_BYTES_MAX))
          .about(field);
    }
  }

  /** Whether the hash is of this password; as slow as {@link #hash}. */
  public static boolean matches(String password, String hash) {
    // Nobody was ever given a longer password; its refusal takes as long as any other.
    boolean possible = password.getBytes(StandardCharsets.UTF_8).length <= PASSWORD_BYTES_MAX;
    var checked = possible ? password : "";
    return LongWork.run(() -> BCrypt.verifyer().verify(checked.toCharArray(), hash)).verified
        && possible;
  }
}
