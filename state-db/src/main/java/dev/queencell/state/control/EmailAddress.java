package dev.queencell.state.control;

import com.ibm.icu.text.IDNA;
import com.ibm.icu.util.ICUInputTooLongException;
import jakarta.mail.internet.AddressException;
import jakarta.mail.internet.InternetAddress;
import java.text.Normalizer;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks that an email address can be mailed, and converts one with an internationalised domain
 * between its Unicode and Punycode spellings.
 */
public final class EmailAddress {
  /**
   * Holds the IDNA 2008 converter, which is loaded for the first internationalised domain. The JDK
   * has only IDNA 2003, which turns "ß" into "ss": a domain that somebody else may own.
   */
  private static final class Domains {
    private static final IDNA RULES =
        IDNA.getUTS46Instance(
            IDNA.NONTRANSITIONAL_TO_ASCII
                | IDNA.NONTRANSITIONAL_TO_UNICODE
                | IDNA.CHECK_BIDI
                | IDNA.CHECK_CONTEXTJ);

    static String ascii(String domain) {
      try {
        var info = new IDNA.Info();
        var ascii = RULES.nameToASCII(domain, new StringBuilder(), info).toString();
        boolean exact =
            !info.hasErrors()
                && unicode(ascii).equals(Normalizer.normalize(domain, Normalizer.Form.NFC));
        return exact ? ascii : domain;
      } catch (ICUInputTooLongException e) {
        return domain;
      }
    }

    static String unicode(String domain) {
      var info = new IDNA.Info();
      var unicode = RULES.nameToUnicode(domain, new StringBuilder(), info).toString();
      return info.hasErrors() ? domain : unicode;
    }
  }

  /** The limit of DNS. */
  private static final int DOMAIN_CHARS_MAX = 253;

  private static final Pattern MAILBOX =
      Pattern.compile("[\\w.+'=&#$*/?^{|}~-]+@[A-Za-z0-9][A-Za-z0-9.-]*");

  private EmailAddress() {}

  /** Whether a text is one mailbox in ASCII: no list, group, comment or source route. */
  public static boolean isMailbox(String text) {
    if (!MAILBOX.matcher(text).matches()) {
      return false;
    }
    try {
      new InternetAddress(text, true).validate();
      return true;
    } catch (AddressException e) {
      return false;
    }
  }

  /** Refuses the input {@code email} if the mailer would drop a mail to it. */
  static void requireMailable(String email) {
    if (!isMailbox(ascii(email))) {
      throw Refusal.invalid("no email can be sent to '%s'; check the address".formatted(email))
          .about("email");
    }
  }

  /** The given spelling of a lower-case address, followed by its other spellings. */
  public static List<String> spellings(String email) {
    var ascii = ascii(email);
    var domain = domainOf(ascii);
    boolean converts =
        domain.length() <= DOMAIN_CHARS_MAX && isAscii(domain) && domain.contains("xn--");
    return Stream.of(email, ascii, converts ? withDomain(email, Domains.unicode(domain)) : email)
        .distinct()
        .toList();
  }

  /** The address with its domain in Punycode; unchanged if the domain has no exact equivalent. */
  public static String ascii(String email) {
    var domain = domainOf(email);
    return isAscii(domain) ? email : withDomain(email, Domains.ascii(domain));
  }

  private static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < 0x80);
  }

  private static String domainOf(String email) {
    return email.substring(email.lastIndexOf('@') + 1);
  }

  private static String withDomain(String email, String domain) {
    return email.substring(0, email.lastIndexOf('@') + 1) + domain;
  }
}
