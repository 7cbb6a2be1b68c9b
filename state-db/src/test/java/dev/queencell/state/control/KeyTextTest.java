package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.token.Sha256;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

public class KeyTextTest {
  private static final int RANDOM_BYTES = 28;
  private static final Pattern FORM = Pattern.compile("(qk_[a-zA-Z0-9]+_)([a-zA-Z0-9_-]{43})");
  private static final String ALPHABET =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

  @Test
  void everyMistypedCharacterShows() {
    var key = KeyText.mint("live").text();
    assertTrue(key.matches("qk_live_[A-Za-z0-9_-]{43}"), key);
    assertTrue(isWellFormed(key));
    for (int at = "qk_".length(); at < key.length(); at++) {
      if (at == "qk_live".length()) {
        continue;
      }
      for (int i = 0; i < ALPHABET.length(); i++) {
        char other = ALPHABET.charAt(i);
        if (other != key.charAt(at)) {
          var typo = key.substring(0, at) + other + key.substring(at + 1);
          assertFalse(isWellFormed(typo), typo);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "qk_", "qk_live_", "qk_live_short", "sk_live_AAAA", "qk__AAAA"})
  void whatHasNotTheFormIsNone(String text) {
    assertFalse(isWellFormed(text));
  }

  @Test
  void twoKeysDifferAndTheHashIsOfTheWholeText() {
    var one = KeyText.mint("live");
    assertNotEquals(one.text(), KeyText.mint("live").text());
    assertEquals(Sha256.hex(one.text()), one.hash());
    assertFalse(one.toString().contains(one.text()));
    assertTrue(KeyText.mint("a-b.c/").text().startsWith("qk_abc_"));
    assertTrue(KeyText.mint("-").text().startsWith("qk_live_"));
  }

  /** Whether a text has the form of a key minted here and its checksum is right. */
  public static boolean isWellFormed(String text) {
    var form = FORM.matcher(text);
    if (!form.matches()) {
      return false;
    }
    var decoded = Base64.getUrlDecoder().decode(form.group(2));
    var bytes = ByteBuffer.wrap(decoded);
    var random = new byte[RANDOM_BYTES];
    bytes.get(random);
    // The last character carries two spare bits, in which a typo would not show.
    return bytes.getInt() == KeyText.checksum(form.group(1), random)
        && Base64.getUrlEncoder().withoutPadding().encodeToString(decoded).equals(form.group(2));
  }
}
