package dev.queencell.state.features.mail;

import dev.queencell.state.control.SignUp;
import java.util.stream.Stream;

/**
 * The subject and the plain text of a mail. A subject contains no user-supplied text, except for a
 * slug (a short name for URLs), or a tenant's quoted name in a mail to its own members.
 */
record Mail(String subject, String text) {
  Mail withConsole(String address, String screen) {
    return new Mail(subject, "%s\n\nThe console: %s/console/%s".formatted(text, address, screen));
  }

  /** Signs the mail with the service's name and the operator's contact, where they are set. */
  Mail signed(SignUp.Rules service) {
    var lines =
        Stream.of(service.serviceName(), service.contact())
            .filter(line -> line != null && !line.isEmpty())
            .toList();
    return lines.isEmpty()
        ? this
        : new Mail(subject, text + "\n\n-- \n" + String.join("\n", lines));
  }
}
