package dev.queencell.state.control;

import java.net.IDN;
import java.text.Normalizer;
import java.util.List;
import java.util.stream.Stream;

/** The two spellings of an address with an internationalised domain: Unicode and Punycode. */
public final class EmailAddress {
  private EmailAddress() {}

  /** The given spelling of a lower-case address, followed by its other spellings. */
  public static List<String> spellings(String email) {
    var ascii = ascii(email);
    int domainAt = ascii.lastIndexOf('@') + 1;
    var unicode = ascii.substring(0, domainAt) + IDN.toUnicode(ascii.substring(domainAt));
    return Stream.of(email, ascii, unicode).distinct().toList();
  }

  /** The address with its domain in Punycode; unchanged if the domain has no exact equivalent. */
  public static String ascii(String email) {
    int domainAt = email.lastIndexOf('@') + 1;
    var domain = Normalizer.normalize(email.substring(domainAt), Normalizer.Form.NFC);
    try {
      var ascii = IDN.toASCII(domain);
      // The JDK follows IDNA 2003, which turns "ß" into "ss": a domain that somebody else may own.
      return IDN.toUnicode(ascii).equals(domain) ? email.substring(0, domainAt) + ascii : email;
    } catch (IllegalArgumentException e) {
      return email;
    }
  }
}
