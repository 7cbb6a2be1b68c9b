package dev.queencell.state.session;

import com.nulabinc.zxcvbn.StandardDictionaries;
import com.nulabinc.zxcvbn.StandardKeyboards;
import com.nulabinc.zxcvbn.Zxcvbn;
import com.nulabinc.zxcvbn.ZxcvbnBuilder;
import com.nulabinc.zxcvbn.matchers.Dictionary;
import dev.queencell.platform.share.LongWork;
import dev.queencell.state.control.EmailAddress;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Users;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;

/**
 * Recognises common passwords, their simple variations, repeats and keyboard patterns: those of up
 * to 30 characters that the zxcvbn library expects to be found within a million guesses. The
 * account's own email address is as easy to guess. Thread-safe.
 */
public final class CommonPasswords {
  /** Holds the zxcvbn strength estimator, which is loaded at first use. */
  private static final class Estimator {
    static final Zxcvbn INSTANCE = load();
  }

  private static final double GUESSES_MIN = 1e6;
  private static final int CHARS_MIN = 8;

  /** No listed password is longer, and the time of an estimate rises steeply with the length. */
  private static final int ESTIMATED_CHARS_MAX = 30;

  /**
   * To spare the heap, only this many entries of a list are kept, and all passwords of valid
   * length.
   */
  private static final int TOP_ENTRIES = 2_000;

  private CommonPasswords() {}

  /** One estimate runs at a time, since an estimate can cost as much CPU as a bcrypt hash. */
  public static synchronized boolean contains(String password) {
    return password.length() <= ESTIMATED_CHARS_MAX
        && LongWork.run(() -> Estimator.INSTANCE.measure(password)).getGuesses() < GUESSES_MIN;
  }

  /** Whether a password has an address in it, in any spelling, or is its part before the @. */
  public static boolean repeatsAddress(String password, String email) {
    var text = password.strip().toLowerCase(Locale.ROOT);
    return email.startsWith(text + "@")
        || EmailAddress.spellings(email).stream().anyMatch(text::contains);
  }

  /**
   * Hashes the password that the owner of an address has chosen; 400 for a weak or unusable one.
   *
   * @param field the input that holds the password
   */
  public static String hashUnlessCommon(String field, String password, String email) {
    Users.requireHashable(field, password);
    var hash = Users.hash(password);
    var weakness = weaknessOf(password, email);
    if (weakness != null) {
      throw Refusal.invalid(weakness).about(field);
    }
    return hash;
  }

  /** Why a password is easy to guess; null if it is not. */
  private static String weaknessOf(String password, String email) {
    if (password.codePointCount(0, password.length()) < CHARS_MIN) {
      return "a password needs at least %d characters".formatted(CHARS_MIN);
    }
    if (repeatsAddress(password, email)) {
      return "your email address is no secret; choose another password, such as several unrelated words";
    }
    return contains(password)
        ? "this password is too common; choose another, such as several unrelated words"
        : null;
  }

  private static Zxcvbn load() {
    try {
      var passwords = StandardDictionaries.PASSWORDS_LOADER.load().getFrequencies();
      var entries = new LinkedHashSet<>(passwords.subList(0, TOP_ENTRIES));
      entries.add("queencell");
      passwords.stream()
          .filter(entry -> entry.length() >= Users.PASSWORD_BYTES_MIN)
          .forEach(entries::add);
      // A password that is also a frequent name or word is listed only among those.
      for (var list :
          List.of(
              StandardDictionaries.FEMALE_NAMES_LOADER,
              StandardDictionaries.MALE_NAMES_LOADER,
              StandardDictionaries.SURNAMES_LOADER,
              StandardDictionaries.US_TV_AND_FILM_LOADER,
              StandardDictionaries.ENGLISH_WIKIPEDIA_LOADER)) {
        list.load().getFrequencies().stream().limit(TOP_ENTRIES).forEach(entries::add);
      }
      return new ZxcvbnBuilder()
          .dictionary(new Dictionary(StandardDictionaries.PASSWORDS, List.copyOf(entries)))
          .keyboards(StandardKeyboards.loadAllKeyboards())
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
