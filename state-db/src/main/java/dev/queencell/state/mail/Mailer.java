package dev.queencell.state.mail;

import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Links;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.AddressException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Mails the outbox. A notice is first copied for each of its recipients, so that one bad address
 * neither holds up nor repeats the others' mails. A copy is removed after the server has taken it:
 * a crash in between sends the mail twice. The notice itself stays for the operator.
 *
 * <p>Thread-safe; several processes share the work.
 */
public final class Mailer {
  private record Row(UUID id, String kind, ObjectNode payload, String recipient, int attempts) {}

  private static final Logger LOG = LoggerFactory.getLogger(Mailer.class);

  /** A server that refuses a mail may quote the link in it. */
  private static final Pattern TOKEN = Pattern.compile("[0-9a-f]{16,}");

  private final Links links;
  private final Ledger ledger;
  private final Optional<Smtp> smtp;

  /**
   * @param smtp nothing where the cell sends no mail
   */
  public Mailer(Ledger ledger, Optional<Smtp> smtp, Links links) {
    this.links = links;
    this.ledger = ledger;
    this.smtp = smtp;
  }

  /** Makes one attempt at every row that is due. */
  public void run() {
    for (var row = ledger.write(this::claim); row.isPresent(); row = ledger.write(this::claim)) {
      if (row.get().recipient() != null) {
        send(row.get());
      }
    }
  }

  /** Drops the mails that have failed for a day. */
  public void giveUp() {
    long dropped = ledger.write(tx -> tx.number("mail/give_up"));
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
        tx.change("mail/address_to_admins", notice.id());
      }
      tx.change("mail/addressed", notice.id());
    }
    return claimed;
  }

  /**
   * Each attempt has a new token, so that none is stored. A link that does not work has no mail.
   */
  private Optional<Mail> ofLink(Tx tx, Row row) throws SQLException {
    var id = UUID.fromString(row.payload().get("id").stringValue());
    var link = Links.live(tx, id);
    return link.isEmpty()
        ? Optional.empty()
        : Optional.of(Notices.ofLink(link.get(), links.mint(tx, id)));
  }

  /** A dormant tenant is removed only after its warning was sent. */
  private void noteSent(Row row) {
    if (row.kind().equals(Notices.DORMANT)) {
      var tenantId = row.payload().get("tenant_id").stringValue();
      var since = row.payload().get("since").stringValue();
      ledger.change(tx -> tx.change("dormancy/mailed", tenantId, since));
    }
  }

  private void send(Row row) {
    if (smtp.isEmpty()) {
      // Another process may have a server.
      return;
    }
    var mail =
        row.kind().equals("link")
            ? ledger.write(tx -> ofLink(tx, row))
            : Notices.of(row.kind(), row.payload()).map(one -> one.withConsole(links.address()));
    try {
      if (mail.isPresent()) {
        smtp.get().send(row.recipient(), mail.get());
        noteSent(row);
      }
    } catch (AddressException e) {
      LOG.warn("dropped mail {}: {}", row.id(), e.getMessage());
    } catch (MessagingException e) {
      LOG.warn(
          "mail {}, attempt {}: {}",
          row.id(),
          row.attempts(),
          TOKEN.matcher(e.toString()).replaceAll("…"));
      return;
    }
    ledger.change(tx -> tx.change("mail/remove", row.id()));
  }
}
