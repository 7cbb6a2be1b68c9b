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
 * Issues and looks up one-time links for an invitation, a sign-up or a password reset. A link's
 * token is generated when the link is shown or mailed, and only its hash is stored. The token
 * follows a {@code #}, so opening the link does not send it to a server. The issuer's permission is
 * checked when the link is issued, and again when it is used.
 *
 * @param address the proxy's public URL, from the settings; empty if none is set
 * @param mails whether the installation has an SMTP server
 */
public record Links(String address, boolean mails) {
  /** A valid one-time link. Only an invitation has a role, and only a reset link has an account. */
  public record Link(
      UUID id,
      String kind,
      String email,
      String role,
      UUID clusterId,
      UUID tenantId,
      String tenantName,
      UUID userId,
      UUID issuedBy,
      String shownTo) {
    Passwords.Origin origin() {
      if (shownTo == null) {
        return Passwords.Origin.MAIL;
      }
      return shownTo.equals(OPERATOR)
          ? Passwords.Origin.ofOperator(issuedBy)
          : new Passwords.Origin(null, issuedBy);
    }

    public boolean signsUp() {
      return kind.equals(SIGN_UP);
    }

    public boolean invites() {
      return kind.equals(INVITATION);
    }
  }

  /**
   * The caller who requests a one-time link.
   *
   * @param userId null for the admin token
   * @param copies whether the caller wants to see the link although the cell can mail it
   */
  public record Issuer(UUID userId, boolean isOperator, boolean copies) {}

  /**
   * The result of a request for a link: the link to show, or whether it is mailed. An existing
   * account that was only given a role gets neither.
   */
  public record Issued(String link, boolean mailed) {}

  private record Day(long toMailbox, long invitationsToMailbox, long ofAsker, long ofStrangers) {}

  private static final String OPERATOR = "operator";
  private static final String ADMIN = "admin";

  static final String SIGN_UP = "sign_up";
  private static final String INVITATION = "invitation";
  private static final String RESET = "reset";
  private static final int INVITATION_DAYS = 7;

  /**
   * As long as a request counts against the daily limit, so an attacker who exhausts a user's
   * requests leaves that user a valid link.
   */
  private static final int RESET_DAYS = 1;

  /** Without mail, a sign-up request waits this long for the operator to send its link. */
  private static final int UNMAILED_REQUEST_DAYS = 14;

  private static final int DAILY_TO_MAILBOX_MAX = 3;
  private static final int DAILY_INVITATIONS_TO_MAILBOX_MAX = 10;
  private static final int DAILY_OF_TENANT_MAX = 50;
  private static final int DAILY_OF_CLIENT_MAX = 10;
  private static final int DAILY_OF_STRANGERS_MAX = 10_000;
  private static final int TOKEN_BYTES = 32;
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * Gives an account of the cluster's tenant its role, and invites any other address alike. An
   * unverified account is invited too, if the link can verify its address, and so is a former
   * member.
   *
   * @throws HttpProblem 409 if that would demote an admin
   */
  public Issued invite(Mutation tx, Issuer issuer, UUID clusterId, String email, String role)
      throws SQLException {
    var cluster = Clusters.lock(tx, clusterId);
    cluster.requireStaying();
    var account = Accounts.inTenant(tx, cluster.tenantId(), email);
    if (account.isPresent()
        && !Members.needsInvitation(tx, cluster, account.get())
        && (account.get().verified() || ADMIN.equals(shownTo(issuer)))) {
      if (!role.equals(ADMIN)
          && Accounts.roles(tx, account.get()).stream()
              .anyMatch(held -> held.id().equals(clusterId) && held.role().equals(ADMIN))) {
        throw Refusal.conflict(
                "email: '%s' is already an admin; change the member's role instead"
                    .formatted(email))
            .about("email");
      }
      Members.setRole(tx, clusterId, email, role);
      return new Issued(null, false);
    }
    tx.change("links/withdraw", cluster.tenantId(), clusterId, EmailAddress.spellings(email));
    return issue(tx, issuer, INVITATION, AuditSubject.in(cluster, email), role, null);
  }

  /**
   * Cancels an address's invitation to a cluster.
   *
   * @throws HttpProblem 409 if it has none, and is a member
   */
  public static void withdraw(Mutation tx, UUID clusterId, String email) throws SQLException {
    var cluster = Clusters.get(tx, clusterId);
    if (tx.change("links/withdraw", cluster.tenantId(), clusterId, EmailAddress.spellings(email))
        > 0) {
      tx.audit(AuditSubject.in(cluster, email), "invitation_withdrawn", Json.object());
      return;
    }
    var account = Accounts.inTenant(tx, cluster.tenantId(), email);
    var role = account.isPresent() ? Members.lockRole(tx, cluster, account.get().id()) : null;
    if (role != null) {
      throw Refusal.conflict(
          "%s has already joined, as %s; remove the member instead".formatted(email, role));
    }
  }

  /** A reset link for an account of the cluster's tenant; any other address is 404. */
  public Issued reset(Mutation tx, Issuer issuer, UUID clusterId, String email)
      throws SQLException {
    var cluster = Clusters.get(tx, clusterId);
    var account = Accounts.inTenant(tx, cluster.tenantId(), email);
    if (account.isEmpty()) {
      throw Refusal.notFound("email: there is no account '%s' here".formatted(email))
          .about("email");
    }
    return issue(tx, issuer, RESET, AuditSubject.in(cluster, email), null, account.get().id());
  }

  /**
   * Records an anonymous request for a reset link. Runs the same statements for every address, so
   * that neither the response nor its timing reveals an account; the mailer drops the request for
   * an unknown address.
   */
  public void forgot(Mutation tx, String client, String email) throws SQLException {
    if (!mails) {
      throw new HttpProblem(
          409,
          "this service sends no email; ask an admin or %s for a reset link"
              .formatted(SignUp.rules(tx).describeOperator()),
          "no_mail");
    }
    ofStranger(tx, RESET, client, email);
  }

  /** Stores an anonymous request. Its limits are the same whether or not the address is known. */
  void ofStranger(Mutation tx, String kind, String client, String email) throws SQLException {
    EmailAddress.requireMailable(email);
    var day = day(tx, kind, email, null, client);
    if (day.ofAsker() >= DAILY_OF_CLIENT_MAX || day.ofStrangers() >= DAILY_OF_STRANGERS_MAX) {
      throw Refusal.tooMany("too many sign-up or reset links were requested in 24 hours");
    }
    if (day.toMailbox() >= DAILY_TO_MAILBOX_MAX) {
      throw Refusal.tooMany(
          "an email address gets at most %d links in 24 hours; use one of those, or ask again tomorrow"
              .formatted(DAILY_TO_MAILBOX_MAX));
    }
    var account = tx.one("accounts/of_address", UUID.class, EmailAddress.spellings(email), 1);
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
            kind.equals(RESET) ? account.orElse(null) : null,
            mails ? RESET_DAYS : UNMAILED_REQUEST_DAYS);
    if (mails) {
      tx.change("links/mail", id.orElseThrow(), email);
    }
  }

  /** Gives a link a new token, which invalidates any earlier token, and returns the link's URL. */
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

  /** Locks and returns the link of a token; 404 {@code link_unknown} if it is not valid. */
  public static Link find(Tx tx, String token) throws SQLException {
    var id = tx.one("links/by_hash", UUID.class, Sha256.hex(token));
    return (id.isPresent() ? live(tx, id.get()) : Optional.<Link>empty())
        .orElseThrow(() ->
            new HttpProblem(
                404, "this link is used, expired or withdrawn; ask for a new one", "link_unknown"));
  }

  /**
   * Returns the link of a pending sign-up, which the operator sends to its address. It is valid
   * from now on, for as long as a mailed one.
   */
  public String showToOperator(Mutation tx, UUID id) throws SQLException {
    tx.change("links/show", OPERATOR, tx.person(), id);
    tx.change("links/restart", RESET_DAYS, id);
    return mint(tx, id);
  }

  /** Invalidates the reset links of an account that has a new password. */
  static void endResets(Tx tx, Account account) throws SQLException {
    var mailboxes = EmailAddress.spellings(account.email()).stream().map(Links::withoutTagAndDots);
    tx.change("links/end_resets", mailboxes.toList(), account.id());
  }

  /** Ends the other sign-up requests of an address that has signed up. */
  static void endSignUps(Tx tx, String email) throws SQLException {
    tx.change("links/end_sign_ups", mailbox(email), EmailAddress.spellings(email));
  }

  /** Who is shown the issuer's link; null if the link is mailed. */
  private String shownTo(Issuer issuer) {
    if (mails && !issuer.copies()) {
      return null;
    }
    return issuer.isOperator() ? OPERATOR : ADMIN;
  }

  private Issued issue(
      Mutation tx, Issuer issuer, String kind, AuditSubject target, String role, UUID userId)
      throws SQLException {
    var email = target.name().toString();
    boolean invites = kind.equals(INVITATION);
    var shownTo = shownTo(issuer);
    // A reset link that is shown also serves an account whose address gets no mail.
    if (invites || shownTo == null) {
      EmailAddress.requireMailable(email);
    }
    if (issuer.userId() != null) {
      var day = day(tx, kind, email, target.tenantId(), null);
      if (day.ofAsker() >= DAILY_OF_TENANT_MAX) {
        throw Refusal.tooMany(
            "a tenant can create at most %d invitation or reset links in 24 hours"
                .formatted(DAILY_OF_TENANT_MAX));
      }
      if (day.toMailbox() >= DAILY_TO_MAILBOX_MAX
          || (invites && day.invitationsToMailbox() >= DAILY_INVITATIONS_TO_MAILBOX_MAX)) {
        throw Refusal.tooMany("too many links were created for this email address in 24 hours");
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
                userId,
                days)
            .orElseThrow();
    tx.change("links/show", shownTo, issuer.userId(), id);
    if (live(tx, id).isEmpty()) {
      throw Refusal.forbidden(
          "you can't create a link for your own account, an operator, or an account that has more permissions than you or a role in another tenant");
    }
    tx.audit(
        target, kind + "_link_issued", Json.object().put("role", role).put("shown_to", shownTo));
    if (shownTo == null) {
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
    return withoutTagAndDots(EmailAddress.ascii(email));
  }

  private static String withoutTagAndDots(String email) {
    return email.replaceFirst("\\+[^@]*@", "@").replace(".", "");
  }
}
