package dev.queencell.state.mail;

/**
 * The subject and the plain text of a mail. A subject holds no text of a user, except for a slug.
 */
record Mail(String subject, String text) {
  Mail withConsole(String address) {
    return new Mail(subject, "%s\n\nThe console: %s/console/".formatted(text, address));
  }
}
