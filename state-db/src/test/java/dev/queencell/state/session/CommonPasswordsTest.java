package dev.queencell.state.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CommonPasswordsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "password",
        "P@ssw0rd",
        "password1234",
        "qwertyuiop",
        "aaaaaaaaaaaa",
        "123456789012",
        "iloveyou",
        "jennifer",
        "letmein1",
        "admin123",
        "changeme",
        "queencell1"
      })
  void aCommonPasswordIsFound(String password) {
    assertTrue(CommonPasswords.contains(password));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"tulip harbour ladder", "k7vq2xnb", "first password ☂", "second password ☂"})
  void noRuleOfCompositionApplies(String password) {
    assertFalse(CommonPasswords.contains(password));
    assertFalse(CommonPasswords.repeatsAddress(password, "tulip@harbour.example"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"Uta.Zwirn@Größe.example", "uta.zwirn@xn--gre-6ka8i.example1", "uta.zwirn"})
  void theAddressIsFoundInAnySpelling(String password) {
    assertTrue(CommonPasswords.repeatsAddress(password, "uta.zwirn@größe.example"));
  }
}
