package dev.queencell.state.features.mail;

import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Closings;
import dev.queencell.state.control.EmailAddress;
import dev.queencell.state.control.Links;
import dev.queencell.state.control.SignUp;
import dev.queencell.state.control.TransactionRunner;
import jakarta.mail.MessagingException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends the mails in the outbox table. A notice (a row that describes an event) is first copied for
 * each of its recipients, so that one bad address neither delays nor repeats the others' mails. A
 * copy is deleted after the SMTP server has accepted it, so a crash in between sends the mail
 * twice. The notice itself is kept for the operator, unless it is about incidents. The outcome of
 * each attempt is counted for status and metrics, and an invitation or reset link records the
 * outcome of its mail.
 *
 * <p>Thread-safe; several processes share the work.
 *
 * @param smtp empty if the cell sends no mail
 */
public record Mailer(TransactionRunner transactions, Optional<Smtp> smtp, Links links) {
  private record Row(UUID id, String kind, ObjectNode payload, String recipient, int attempts) {
    boolean isLink() {
      return kind.equals("link");
    }

    UUID linkId() {
      return UUID.fromString(text("id"));
    }

    /** A field of the payload; null where it is missing. */
    String text(String field) {
      return payload.path(field).stringValue(null);
    }
  }

  private record Subject(String tenantName, String clusterSlug, String tenantSlug) {}

  private static final Logger LOG = LoggerFactory.getLogger(Mailer.class);
  private static final int RETRY_HOURS_MAX = 24;

  /** Makes one attempt at every row that is due. */
  public void run() {
    for (var row = transactions.write(this::claim);
        row.isPresent();
        row = transactions.write(this::claim)) {
      if (row.get().recipient() != null) {
        send(row.get());
      }
    }
  }

  /** Drops the mails that have failed for a day. */
  public void giveUp() {
    long dropped = transactions.write(tx -> tx.number("mail/give_up", RETRY_HOURS_MAX));
    if (dropped > 0) {
      LOG.warn("dropped {} mails that could not be sent for a day", dropped);
    }
  }

  /** Takes the row that is due first; a notice is addressed in the same transaction. */
  private Optional<Row> claim(Tx tx) throws SQLException {
    var claimed = tx.one("mail/claim", Row.class);
    if (claimed.isPresent() && claimed.get().recipient() == null) {
      var notice = claimed.get();
      if (smtp.isPresent() && Notices.of(notice.kind(), notice.payload()).isPresent()) {
        address(tx, notice);
      }
      // A cluster keeps its open incidents itself, so their notices need not stay.
      tx.change(
          notice.kind().equals(IncidentMails.KIND) ? "mail/remove" : "mail/addressed", notice.id());
    }
    return claimed;
  }

  private static void address(Tx tx, Row notice) throws SQLException {
    if (notice.text("account") != null) {
      tx.change("mail/copy_to", false, List.of(notice.text("account")), notice.id());
      return;
    }
    var tenantId = notice.text("tenant_id");
    var admins =
        new TreeSet<>(
            tx.list("contacts/of_tenant", String.class, tenantId, notice.text("cluster_id")));
    if (notice.kind().equals(Closings.CLOSED)) {
      // Otherwise an admin could remove the other admins first, and close the tenant unnoticed.
      admins.addAll(tx.list("contacts/recent_admins", String.class, tenantId, Closings.DAYS));
    }
    tx.change("mail/copy_to", false, List.copyOf(admins), notice.id());
    if (Notices.concernsOperators(notice.kind())) {
      var operators =
          tx.list("contacts/operators", String.class).stream().filter(one -> !admins.contains(one));
      tx.change("mail/copy_to", true, operators.toList(), notice.id());
    }
  }

  /**
   * Each attempt has a new token, so that none is stored; the tokens of earlier attempts stay
   * valid. A link that does not work has no mail.
   */
  private Optional<Mail> ofLink(Tx tx, Row row) throws SQLException {
    var id = row.linkId();
    tx.change("mail/keep_token", id);
    var link = Links.live(tx, id);
    return link.isEmpty()
        ? Optional.empty()
        : Optional.of(Notices.ofLink(link.get(), links.mint(tx, id)));
  }

  private Optional<Mail> ofNotice(Tx tx, Row row) throws SQLException {
    var payload = row.payload().deepCopy();
    tx.one(
            "mail/subject",
            Subject.class,
            row.text("tenant_id"),
            row.text("cluster_id"),
            row.recipient())
        .ifPresent(of ->
            payload
                .put("tenant_name", of.tenantName)
                .put("tenant_slug", of.tenantSlug)
                .put("cluster_slug", of.clusterSlug));
    return Notices.of(row.kind(), payload)
        .map(mail -> mail.withConsole(links.address(), ConsoleLink.of(row.kind(), payload)));
  }

  /** A tenant is closed or deleted only after one of its own people was mailed the date. */
  private static void noteSent(Tx tx, Row row) throws SQLException {
    if (row.isLink()) {
      tx.change("mail/set_link_status", "sent", row.linkId());
    } else if (row.kind().equals(Notices.DORMANT)) {
      tx.change("dormancy/mailed", row.text("tenant_id"), row.text("since"));
    } else if (row.kind().equals(Closings.CLOSED)
        && !row.payload().path("to_operator").asBoolean(false)) {
      tx.change("closings/mailed", row.text("tenant_id"), row.text("deletion_at"));
    }
    tx.change("mail/remove", row.id());
    tx.change("mail/count_sent");
  }

  private static void noteFailure(Tx tx, Row row, Failure failure) throws SQLException {
    if (row.isLink()) {
      tx.change(
          "mail/set_link_status", failure.isPermanent() ? "rejected" : "retrying", row.linkId());
    }
    if (failure.isPermanent()) {
      tx.change("mail/remove", row.id());
    }
    tx.change(
        failure.ofRecipient() ? "mail/count_recipient_failure" : "mail/count_failure",
        failure.isPermanent(),
        failure.cause().text + ": " + failure.detail());
  }

  private void send(Row row) {
    if (smtp.isEmpty()) {
      // Another process may have a server.
      return;
    }
    var mail =
        row.isLink()
            ? transactions.write(tx -> ofLink(tx, row))
            : transactions.read(tx -> ofNotice(tx, row));
    if (mail.isEmpty()) {
      transactions.change(tx -> tx.change("mail/remove", row.id()));
      return;
    }
    try {
      smtp.get()
          .send(
              EmailAddress.ascii(row.recipient()),
              mail.get().signed(transactions.read(SignUp::rules)));
      transactions.change(tx -> noteSent(tx, row));
    } catch (MessagingException e) {
      var failure = Failure.of(e);
      // The log thins out repeated formats. With a format for each cause, no cause hides another.
      LOG.warn(
          failure.cause().text + ": mail {}, attempt {}: {}",
          row.id(),
          row.attempts(),
          failure.detail());
      transactions.change(tx -> noteFailure(tx, row, failure));
    }
  }
}
