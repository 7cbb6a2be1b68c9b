package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.token.Sha256;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Self-service sign-up. A request stores only a one-time confirmation link; the tenant is created
 * when that link is used. The service chooses the tenant's slug (the short name in its host name),
 * so that nobody can take a host name of the operator.
 */
public final class SignUp {
  /** The operator's sign-up settings. In an update, null keeps the current value. */
  public record Rules(
      String mode, String plan, Long perDay, String contact, String terms, String serviceName) {
    /**
     * Names the operator, with the contact if there is one, for a message that refers the user to
     * the operator.
     */
    public String describeOperator() {
      return contact == null || contact.isEmpty()
          ? "the operator"
          : "the operator (%s)".formatted(contact);
    }
  }

  /** The result of a confirmed sign-up: the new tenant, and the account of its admin. */
  public record Confirmed(Provisioning.Provisioned tenant, Account admin) {}

  public static final List<String> MODES = List.of("off", "code", "open");

  private static final int SLUG_NAME_CHARS_MAX = 20;

  private SignUp() {}

  public static Rules rules(Tx tx) throws SQLException {
    return tx.one("sign_up/settings", Rules.class).orElseThrow();
  }

  /** Changes the rules. Returns a new invitation code if one is requested or missing, else null. */
  public static String set(Mutation tx, Rules wanted, boolean newCode) throws SQLException {
    if (wanted.plan() != null) {
      Clusters.planId(tx, wanted.plan());
    }
    var before = rules(tx);
    var mode = Objects.requireNonNullElse(wanted.mode(), before.mode());
    boolean mints = mode.equals("code") && (newCode || !tx.holds("sign_up/has_code"));
    var code = mints ? UUID.randomUUID().toString() : null;
    tx.change(
        "sign_up/set",
        wanted.mode(),
        wanted.plan(),
        wanted.perDay(),
        wanted.contact(),
        wanted.terms(),
        wanted.serviceName(),
        mints ? Sha256.hex(code) : null);
    var after = rules(tx);
    if (!Objects.equals(after.terms(), before.terms())) {
      tx.change("sign_up/add_terms", after.terms());
    }
    if (mints || !after.equals(before)) {
      tx.audit(AuditSubject.inCell("sign-up"), "sign_up_set", Json.snakeCase().valueToTree(after));
    }
    return code;
  }

  /** Records a sign-up request, with the same response for every address. */
  public static void request(Mutation tx, Links links, String client, String email, String code)
      throws SQLException {
    var rules = requireCapacity(tx);
    if (rules.mode().equals("code") && !tx.holds("sign_up/is_code", Sha256.hex(code.strip()))) {
      throw Refusal.forbidden("the invitation code is wrong").about("code");
    }
    links.ofStranger(tx, Links.SIGN_UP, client, email);
  }

  /** Consumes a link, and creates the tenant with its cluster, admin and key. */
  public static Confirmed confirm(Mutation tx, LinkUse use, String token, String name, String hash)
      throws SQLException {
    var link = use.link();
    // Claims are serialised, so that two sign-ups never count the same free capacity.
    use.claim(tx, token);
    var plan = requireCapacity(tx).plan();
    var slug = slug(name);
    var wanted = new Clusters.Creation(slug, name, slug, plan, null);
    tx.actAsCell();
    var made = Provisioning.bootstrap(tx, wanted, null, null, "default");
    if (!made.created().tenant()) {
      throw Refusal.conflict("the chosen slug is taken; try again");
    }
    var admin = use.open(tx, made.cluster().tenantId(), hash);
    tx.change("tenants/grant_role", admin.id(), made.cluster().id(), "admin");
    tx.change("keys/set_creator", admin.id(), made.key().id());
    tx.change("sign_up/accept_terms", link.id(), made.cluster().tenantId());
    tx.change("sign_up/made", made.cluster().id(), link.id());
    Links.endSignUps(tx, link.email());
    tx.auditUser(admin.id(), AuditSubject.of(made.cluster()), "signed_up", Json.object());
    return new Confirmed(made, admin);
  }

  private static Rules requireCapacity(Tx tx) throws SQLException {
    var rules = rules(tx);
    if (rules.mode().equals("off")) {
      throw Refusal.forbidden("sign-up is closed");
    }
    if (tx.number("sign_up/made_in_day") >= rules.perDay()) {
      throw Refusal.tooMany("the daily sign-up limit is reached; try again tomorrow");
    }
    if (nextCell(tx).isEmpty()) {
      throw full();
    }
    return rules;
  }

  /** The cell that the next sign-up would go to; empty when sign-up is closed or all are full. */
  public static Optional<String> nextCell(Tx tx) throws SQLException {
    var rules = rules(tx);
    return rules.mode().equals("off")
        ? Optional.empty()
        : Cells.slugWithMostFreeCapacity(tx, Clusters.planId(tx, rules.plan()));
  }

  public static HttpProblem full() {
    return new HttpProblem(409, "the service has no free capacity for another tenant", "full");
  }

  private static String slug(String name) {
    var letters = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
    var start =
        letters.isEmpty()
            ? "t"
            : letters.substring(0, Math.min(letters.length(), SLUG_NAME_CHARS_MAX));
    return start + "-" + UUID.randomUUID().toString().substring(0, 8);
  }
}
