package dev.queencell.state.features.mail;

import dev.queencell.platform.Settings;
import dev.queencell.state.control.EmailAddress;
import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.Session;
import jakarta.mail.Transport;
import jakarta.mail.internet.AddressException;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.io.UnsupportedEncodingException;
import java.util.Optional;
import java.util.Properties;

/** Sends mail through the operator's SMTP server, with one connection per mail. Thread-safe. */
public final class Smtp {
  private static final String CONNECT_TIMEOUT_MS = "10000";

  /**
   * A server may scan a mail before it replies. Shorter than the backoff before the first retry.
   */
  private static final String REPLY_TIMEOUT_MS = "45000";

  private static final int PORT_MAX = 65_535;

  private final Properties properties;
  private final InternetAddress from;
  private final String user;
  private final String password;

  private Smtp(Properties properties, InternetAddress from, String user, String password) {
    this.properties = properties;
    this.from = from;
    this.user = user;
    this.password = password;
  }

  /** The server that the settings name, or nothing. */
  public static Optional<Smtp> read(Settings settings) {
    var host = settings.text("QUEENCELL_SMTP_HOST", null);
    var tls = settings.choice("QUEENCELL_SMTP_TLS", "starttls", "starttls", "tls", "none");
    int port = settings.integer("QUEENCELL_SMTP_PORT", tls.equals("tls") ? 465 : 587, 1, PORT_MAX);
    var user = settings.text("QUEENCELL_SMTP_USER", null);
    var password = settings.secret("QUEENCELL_SMTP_PASSWORD");
    var sender = settings.text("QUEENCELL_MAIL_FROM", "");
    if (host == null) {
      return Optional.empty();
    }
    if ((user == null) != (password == null)) {
      settings.problem("QUEENCELL_SMTP_USER and QUEENCELL_SMTP_PASSWORD must be set together");
    }
    var from = sender(sender);
    if (from.isEmpty()) {
      settings.problem(
          "QUEENCELL_MAIL_FROM is '%s'; it takes the sender's email address".formatted(sender));
    }
    return from.map(one -> new Smtp(properties(host, port, tls, one), one, user, password));
  }

  private static Optional<InternetAddress> sender(String text) {
    try {
      var parsed = new InternetAddress(text, true);
      // Encodes a name that is not in ASCII.
      parsed.setPersonal(parsed.getPersonal(), "UTF-8");
      return Optional.of(parsed).filter(one -> EmailAddress.isMailbox(one.getAddress()));
    } catch (AddressException | UnsupportedEncodingException e) {
      return Optional.empty();
    }
  }

  private static Properties properties(String host, int port, String tls, InternetAddress from) {
    var address = from.getAddress();
    var properties = new Properties();
    properties.setProperty("mail.smtp.host", host);
    properties.setProperty("mail.smtp.port", Integer.toString(port));
    properties.setProperty("mail.smtp.connectiontimeout", CONNECT_TIMEOUT_MS);
    properties.setProperty("mail.smtp.timeout", REPLY_TIMEOUT_MS);
    properties.setProperty("mail.smtp.ssl.enable", Boolean.toString(tls.equals("tls")));
    properties.setProperty("mail.smtp.ssl.checkserveridentity", "true");
    properties.setProperty("mail.smtp.starttls.enable", Boolean.toString(tls.equals("starttls")));
    properties.setProperty("mail.smtp.starttls.required", Boolean.toString(tls.equals("starttls")));
    // The greeting and the Message-ID would otherwise name this machine.
    properties.setProperty("mail.smtp.localhost", address.substring(address.indexOf('@') + 1));
    properties.setProperty("mail.from", address);
    return properties;
  }

  /**
   * Hands a mail to the server.
   *
   * @throws AddressException when the recipient is not one plain mailbox
   */
  void send(String recipient, Mail mail) throws MessagingException {
    if (!EmailAddress.isMailbox(recipient)) {
      throw new AddressException("the recipient is not a single ASCII email address");
    }
    var message = new MimeMessage(Session.getInstance(properties));
    message.setFrom(from);
    message.setRecipient(Message.RecipientType.TO, new InternetAddress(recipient, true));
    message.setSubject(mail.subject(), "UTF-8");
    message.setHeader("Auto-Submitted", "auto-generated");
    message.setText(mail.text(), "UTF-8");
    Transport.send(message, user, password);
  }
}
