package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.token.Sha256;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;

/**
 * One-time links that invite a person or reset a password. A link's token is made when the link is
 * shown or mailed, and only its hash is stored. The token follows a {@code #}, which no browser
 * sends to a server. The right to a link is checked when it is issued, and again when it is used.
 *
 * @param address where people reach the proxy, from the settings; empty where none is set
 * @param mails whether the cell has an SMTP server
 */
public record Links(String address, boolean mails) {
  /** A link that works now; only an invitation has a role. */
  public record Link(
      UUID id,
      String kind,
      String email,
      String role,
      UUID clusterId,
      UUID tenantId,
      String tenantName) {
    public boolean signsUp() {
      return kind.equals(SIGN_UP);
    }

    public boolean invites() {
      return kind.equals(INVITATION);
    }
  }

  /**
   * Who asks for a link.
   *
   * @param userId null for the admin token
   * @param copies wants to see the link although the cell has mail
   */
  public record Issuer(UUID userId, boolean copies) {}

  /** What became of a request; an account that only got a role has neither link nor mail. */
  public record Issued(String link, boolean mailed) {}

  private record Day(long toMailbox, long invitationsToMailbox, long ofAsker, long ofStrangers) {}

  static final String SIGN_UP = "sign_up";
  private static final String INVITATION = "invitation";
  private static final String RESET = "reset";
  private static final int INVITATION_DAYS = 7;

  /** As long as a request counts: whoever uses up a person's requests leaves that person a link. */
  private static final int RESET_DAYS = 1;

  private static final int DAILY_TO_MAILBOX_MAX = 3;
  private static final int DAILY_INVITATIONS_TO_MAILBOX_MAX = 10;
  private static final int DAILY_OF_TENANT_MAX = 50;
  private static final int DAILY_OF_CLIENT_MAX = 10;
  private static final int DAILY_OF_STRANGERS_MAX = 10_000;
  private static final int ACCOUNTS_OF_TENANT_MAX = 200;
  private static final int TOKEN_BYTES = 32;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Gives an account of the cluster's tenant its role, and invites any other address alike. */
  public Issued invite(Mutation tx, Issuer issuer, UUID clusterId, String email, String role)
      throws SQLException {
    var cluster = Clusters.lock(tx, clusterId);
    cluster.requireStaying();
    if (tx.one("members/user_of_tenant", UUID.class, cluster.tenantId(), email).isPresent()) {
      Members.setRole(tx, clusterId, email, role);
      return new Issued(null, false);
    }
    tx.change("links/withdraw", cluster.tenantId(), clusterId, email);
    return issue(tx, issuer, INVITATION, Target.in(cluster, email), role);
  }

  /** Ends an address's invitation to a cluster. */
  public static void withdraw(Mutation tx, UUID clusterId, String email) throws SQLException {
    var cluster = Clusters.get(tx, clusterId);
    if (tx.change("links/withdraw", cluster.tenantId(), clusterId, email) > 0) {
      tx.audit(Target.in(cluster, email), "invitation_withdrawn", Json.object());
    }
  }

  /** A reset link for an account of the cluster's tenant; any other address is 404. */
  public Issued reset(Mutation tx, Issuer issuer, UUID clusterId, String email)
      throws SQLException {
    var cluster = Clusters.get(tx, clusterId);
    if (tx.one("members/user_of_tenant", UUID.class, cluster.tenantId(), email).isEmpty()) {
      throw Refusal.notFound("email: there is no account '%s' here".formatted(email));
    }
    return issue(tx, issuer, RESET, Target.in(cluster, email), null);
  }

  /**
   * Notes a stranger's request for a reset link. Never looks at the accounts, so that neither the
   * answer nor its time tells of one; the mailer drops the request of an unknown address.
   */
  public void forgot(Mutation tx, String client, String email) throws SQLException {
    if (!mails) {
      throw new HttpProblem(
          409, "this cell sends no mail; ask an admin or the operator for a link", "no_mail");
    }
    ofStranger(tx, RESET, client, email);
  }

  /** Stores a stranger's request; beyond the limit of the mailbox it is dropped in silence. */
  void ofStranger(Mutation tx, String kind, String client, String email) throws SQLException {
    var day = day(tx, kind, email, null, client);
    if (day.ofAsker() >= DAILY_OF_CLIENT_MAX || day.ofStrangers() >= DAILY_OF_STRANGERS_MAX) {
      throw tooMany("too many links were asked for in 24 hours");
    }
    if (day.toMailbox() < DAILY_TO_MAILBOX_MAX) {
      var id =
          tx.one(
              "links/insert",
              UUID.class,
              kind,
              email,
              mailbox(email),
              null,
              null,
              null,
              null,
              client,
              RESET_DAYS);
      if (mails) {
        tx.change("links/mail", id.orElseThrow(), email);
      }
    }
  }

  /** Gives a link a new token, which ends any token before; answers the link's address. */
  public String mint(Tx tx, UUID id) throws SQLException {
    var bytes = new byte[TOKEN_BYTES];
    RANDOM.nextBytes(bytes);
    var token = HexFormat.of().formatHex(bytes);
    tx.change("links/set_hash", Sha256.hex(token), id);
    return address + "/console/link#" + token;
  }

  public static Optional<Link> live(Tx tx, UUID id) throws SQLException {
    return tx.one("links/live", Link.class, id);
  }

  /** Holds the link of a token; 404 {@code link_unknown} for one that does not work. */
  public static Link find(Tx tx, String token) throws SQLException {
    var id = tx.one("links/by_hash", UUID.class, Sha256.hex(token));
    return (id.isPresent() ? live(tx, id.get()) : Optional.<Link>empty())
        .orElseThrow(
            () ->
                new HttpProblem(
                    404,
                    "this link is used, expired or withdrawn; ask for a new one",
                    "link_unknown"));
  }

  /** Uses a link up; an invitation never touches an account that exists. Answers the new login. */
  public static Users.Login use(Mutation tx, String token, String hash) throws SQLException {
    var link = find(tx, token);
    var email = link.email();
    if (link.signsUp()) {
      throw new IllegalArgumentException("SignUp uses its own links");
    }
    if (link.invites()) {
      join(tx, link, hash);
    } else {
      var account = tx.one("tenants/user_by_email", Users.Account.class, email).orElseThrow();
      Passwords.store(tx, account, email, hash);
      tx.auditUser(account.id(), account.target(), "password_reset", Json.object());
    }
    return tx.one("sessions/login", Users.Login.class, email).orElseThrow();
  }

  /** Ends the reset links of an account that has a new password. */
  static void endResets(Tx tx, String email) throws SQLException {
    tx.change("links/end_of_address", mailbox(email), email, RESET);
  }

  private static void join(Mutation tx, Link link, String hash) throws SQLException {
    var cluster = Clusters.lock(tx, link.clusterId());
    if (tx.number("links/accounts_of_tenant", link.tenantId()) >= ACCOUNTS_OF_TENANT_MAX) {
      throw Refusal.conflict(
          "invitations add no account beyond a tenant's " + ACCOUNTS_OF_TENANT_MAX);
    }
    var id = UUID.randomUUID();
    if (tx.change("tenants/insert_user", id, link.tenantId(), link.email(), hash) == 0) {
      throw Refusal.conflict("this address has an account already, and can have only one");
    }
    tx.change("links/made_account", id);
    tx.change("tenants/grant_role", id, cluster.id(), link.role());
    tx.change("links/end_of_address", mailbox(link.email()), link.email(), INVITATION);
    tx.auditUser(
        id, Target.in(cluster, id), "invitation_accepted", Json.object().put("role", link.role()));
  }

  private Issued issue(Mutation tx, Issuer issuer, String kind, Target target, String role)
      throws SQLException {
    var email = target.name().toString();
    boolean invites = kind.equals(INVITATION);
    if (issuer.userId() != null) {
      var day = day(tx, kind, email, target.tenantId(), null);
      if (day.ofAsker() >= DAILY_OF_TENANT_MAX) {
        throw tooMany("a tenant gets %d links in 24 hours".formatted(DAILY_OF_TENANT_MAX));
      }
      if (day.toMailbox() >= DAILY_TO_MAILBOX_MAX
          || (invites && day.invitationsToMailbox() >= DAILY_INVITATIONS_TO_MAILBOX_MAX)) {
        throw tooMany("this address has had enough links for 24 hours");
      }
    }
    int days = invites ? INVITATION_DAYS : RESET_DAYS;
    var id =
        tx.one(
                "links/insert",
                UUID.class,
                kind,
                email,
                mailbox(email),
                target.tenantId(),
                target.clusterId(),
                role,
                issuer.userId(),
                null,
                days)
            .orElseThrow();
    if (live(tx, id).isEmpty()) {
      throw Refusal.forbidden(
          "no link for your own account, for an operator, or for an account with rights beyond yours");
    }
    tx.audit(target, kind + "_link_issued", Json.object().put("role", role));
    if (mails && !issuer.copies()) {
      tx.change("links/mail", id, email);
      return new Issued(null, true);
    }
    return new Issued(mint(tx, id), false);
  }

  private static Day day(Tx tx, String kind, String email, UUID tenantId, String client)
      throws SQLException {
    tx.change("links/lock");
    return tx.one("links/of_day", Day.class, mailbox(email), tenantId, client, kind).orElseThrow();
  }

  /** An address without its tag and without dots, which many servers ignore. */
  private static String mailbox(String email) {
    return email.replaceFirst("\\+[^@]*@", "@").replace(".", "");
  }

  private static HttpProblem tooMany(String text) {
    return new HttpProblem(429, text, "rate_limited");
  }
}
