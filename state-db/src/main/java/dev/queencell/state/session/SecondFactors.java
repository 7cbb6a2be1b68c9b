package dev.queencell.state.session;

import com.eatthepath.otp.TimeBasedOneTimePasswordGenerator;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.token.Sha256;
import dev.queencell.state.control.Account;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Passwords;
import dev.queencell.state.control.Refusal;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;
import org.apache.commons.codec.binary.Base32;

/**
 * Second factors: time-based one-time passwords (RFC 6238) of six digits, and recovery codes. Each
 * code works once. Turning a second factor on or off ends the account's sessions.
 */
public final class SecondFactors {
  private static final int SECRET_BYTES = 20;
  private static final Duration STEP = Duration.ofSeconds(30);
  private static final int RECOVERY_CODES = 10;

  /** Too many to guess, so that a fast hash protects a stored recovery code. */
  private static final int RECOVERY_CODE_BYTES = 15;

  private static final SecureRandom RANDOM = new SecureRandom();

  private SecondFactors() {}

  /**
   * Stores a secret that awaits its first code, and returns it in Base32; 409 if a factor is on.
   */
  public static String begin(Mutation tx, Account checked) throws SQLException {
    Accounts.lockUnchanged(tx, checked);
    var secret = random(SECRET_BYTES);
    if (tx.change("second_factors/begin", checked.id(), secret) == 0) {
      throw Refusal.conflict("this account has a second factor; turn it off first");
    }
    return secret;
  }

  /** New recovery codes, in groups of four characters. */
  public static List<String> newRecoveryCodes() {
    return Stream.generate(() -> random(RECOVERY_CODE_BYTES).replaceAll("(.{4})(?=.)", "$1-"))
        .limit(RECOVERY_CODES)
        .toList();
  }

  /** Turns the second factor on, and returns the changed account; 403 for a wrong code. */
  public static Account confirm(
      Mutation tx, Account checked, String code, List<String> recoveryCodes, Instant now)
      throws SQLException {
    Accounts.lockUnchanged(tx, checked);
    var secret =
        tx.one("second_factors/secret", String.class, checked.id(), false)
            .orElseThrow(() -> Refusal.conflict("no second factor is being set up"));
    if (!useTimeCode(tx, checked, secret, code, now)) {
      throw Refusal.forbidden("the code is wrong; check the clock of your device");
    }
    tx.change(
        "second_factors/confirm",
        recoveryCodes.stream().map(SecondFactors::hash).toList(),
        checked.id());
    tx.auditUserIfCapacity(checked.id(), checked.target(), "second_factor_added");
    Accounts.notifyOwner(tx, checked, "second_factor_added");
    return Passwords.endSessions(tx, checked);
  }

  /** Turns the second factor off, and returns the changed account. */
  public static Account remove(Mutation tx, Account account) throws SQLException {
    Accounts.lockUnchanged(tx, account);
    tx.change("second_factors/delete", account.id());
    Accounts.notifyOwner(tx, account, "second_factor_removed");
    return Passwords.endSessions(tx, account);
  }

  /** Uses up a time-based code or a recovery code; false for a wrong or used code. */
  static boolean use(Mutation tx, Account account, String code, Instant now) throws SQLException {
    if (tx.change("second_factors/use_recovery_code", account.id(), hash(code)) > 0) {
      tx.auditUserIfCapacity(account.id(), account.target(), "recovery_code_used");
      return true;
    }
    var secret = tx.one("second_factors/secret", String.class, account.id(), true);
    return secret.isPresent() && useTimeCode(tx, account, secret.get(), code, now);
  }

  /** Accepts the neighbouring time steps too, for slow typing and clock drift. */
  private static boolean useTimeCode(
      Tx tx, Account account, String secret, String code, Instant now) throws SQLException {
    var entered = compact(code).getBytes(StandardCharsets.UTF_8);
    for (int drift = -1; drift <= 1; drift++) {
      var at = now.plus(STEP.multipliedBy(drift));
      if (MessageDigest.isEqual(timeCode(secret, at).getBytes(StandardCharsets.UTF_8), entered)) {
        return tx.change(
                "second_factors/use_step", account.id(), at.getEpochSecond() / STEP.toSeconds())
            > 0;
      }
    }
    return false;
  }

  /** The code that an authenticator app shows for a Base32 secret at a time. */
  public static String timeCode(String secret, Instant at) {
    var generator = new TimeBasedOneTimePasswordGenerator(STEP);
    var key = new SecretKeySpec(new Base32().decode(secret), generator.getAlgorithm());
    try {
      return generator.generateOneTimePasswordString(key, at, Locale.ROOT);
    } catch (InvalidKeyException e) {
      throw new IllegalStateException("HMAC takes a key of any length", e);
    }
  }

  /** Base32 has no 0, 1 or 8, so each stands for the letter that it looks like. */
  static String hash(String recoveryCode) {
    return Sha256.hex(compact(recoveryCode).replace('0', 'O').replace('1', 'I').replace('8', 'B'));
  }

  private static String compact(String code) {
    return code.replaceAll("[\\s-]", "").toUpperCase(Locale.ROOT);
  }

  private static String random(int length) {
    var bytes = new byte[length];
    RANDOM.nextBytes(bytes);
    return new Base32().encodeToString(bytes);
  }
}
