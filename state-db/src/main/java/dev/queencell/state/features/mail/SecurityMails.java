package dev.queencell.state.features.mail;

/** Composes the mails that notify a user of a change to the account's password or second factor. */
final class SecurityMails {
  private SecurityMails() {}

  /** The mail of an outbox row; null for any other kind. */
  static Mail of(String kind) {
    return switch (kind) {
      case "password_changed" -> ofChange("Your password was changed");
      case "second_factor_added" -> ofChange("A second factor was added to your account");
      case "second_factor_removed" -> ofChange("The second factor was removed from your account");
      case "password_revoked" ->
          new Mail(
              "Your account needs a new password",
              "An admin or operator who may have seen your password, invitation or reset link has"
                  + " lost that role.\n"
                  + "Your password no longer works. Ask for a reset link on the sign-in page.");
      default -> null;
    };
  }

  private static Mail ofChange(String subject) {
    return new Mail(
        subject,
        subject
            + ", and your other sessions have ended.\n"
            + "If you did not expect this, reset your password on the sign-in page and contact the operator.\n"
            + "An operator resets their own password with tools/tenant.sh link.");
  }
}
