package dev.queencell.state.features.mail;

import jakarta.mail.AuthenticationFailedException;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.AddressException;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.eclipse.angus.mail.smtp.SMTPAddressFailedException;
import org.eclipse.angus.mail.smtp.SMTPSendFailedException;

/**
 * Why an attempt to send a mail has failed.
 *
 * @param detail the server's reply or the network's error, on one line and without any token
 * @param ofRecipient whether only this email address is at fault, which any stranger can cause
 */
record Failure(Cause cause, String detail, boolean ofRecipient) {
  /** The causes of a failed mail delivery. Only {@link #REJECTED} is permanent. */
  enum Cause {
    UNAVAILABLE("the SMTP server is unavailable"),
    /** The mail is retried, because it is the cell's settings that the server rejects. */
    LOGIN("the SMTP server rejects the login"),
    DEFERRED("the SMTP server defers the mail"),
    /** Retried too: a sending quota ends, and the operator can correct a sender. */
    REFUSED("the SMTP server refuses the mail"),
    REJECTED("the mail is rejected permanently");

    final String text;

    Cause(String text) {
      this.text = text;
    }
  }

  /** The replies with which a server demands or rejects authentication (RFC 4954). */
  private static final Set<Integer> LOGIN_REPLIES = Set.of(530, 534, 535, 538);

  /** A server that rejects a mail may quote the link in it. */
  private static final Pattern TOKEN = Pattern.compile("[0-9a-f]{16,}");

  /**
   * Replies to RCPT whose enhanced status code (RFC 3463) blames the recipient's address or
   * mailbox. A reply code alone does not, since servers also refuse a greeting, a sender or
   * relaying at RCPT.
   */
  private static final Pattern BAD_RECIPIENT =
      Pattern.compile("(?!421)\\d{3}[ -][45]\\.(1\\.([1-46]|10)|2\\.[12])\\b");

  /** Those of them that can pass: a temporary code, or a full mailbox. */
  private static final Pattern PASSING = Pattern.compile("\\d{3}[ -](4\\.|5\\.2\\.2)");

  private static final int DETAIL_CHARS_MAX = 300;

  static Failure of(MessagingException thrown) {
    Throwable error = thrown;
    while (causeOf(error) == Cause.UNAVAILABLE && error.getCause() != null) {
      error = error.getCause();
    }
    var text = Objects.requireNonNullElse(error.getMessage(), error.getClass().getSimpleName());
    var line = TOKEN.matcher(text).replaceAll("…").replaceAll("\\p{Cc}+", " ").strip();
    var detail = line.substring(0, Math.min(line.length(), DETAIL_CHARS_MAX));
    var cause = causeOf(error);
    boolean ofRecipient =
        error instanceof AddressException
            || (error instanceof SMTPAddressFailedException
                && cause != Cause.LOGIN
                && BAD_RECIPIENT.matcher(line).lookingAt());
    boolean forGood = ofRecipient && cause == Cause.REFUSED && !PASSING.matcher(line).lookingAt();
    return new Failure(forGood ? Cause.REJECTED : cause, detail, ofRecipient);
  }

  boolean isPermanent() {
    return cause == Cause.REJECTED;
  }

  private static Cause causeOf(Throwable error) {
    return switch (error) {
      case AddressException _ -> Cause.REJECTED;
      case AuthenticationFailedException _ -> Cause.LOGIN;
      case SMTPAddressFailedException reply -> causeOfReply(reply.getReturnCode());
      case SMTPSendFailedException reply -> causeOfReply(reply.getReturnCode());
      default -> Cause.UNAVAILABLE;
    };
  }

  private static Cause causeOfReply(int code) {
    return switch (code / 100) {
      case 4 -> Cause.DEFERRED;
      case 5 -> LOGIN_REPLIES.contains(code) ? Cause.LOGIN : Cause.REFUSED;
      default -> Cause.UNAVAILABLE;
    };
  }
}
