package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Stored accounts are found by these spellings, which release 2.0 computed with ICU 78. */
class EmailAddressTest {
  @ParameterizedTest
  @CsvSource({
    "a@bücher.example, a@xn--bcher-kva.example",
    "a@faß.example, a@xn--fa-hia.example",
    "a@βόλος.example, a@xn--nxasmm1c.example",
    "a@пример.example, a@xn--e1afmkfd.example",
    "a@例え.example, a@xn--r8jz45g.example",
    "a@مثال.example, a@xn--mgbh0fb.example"
  })
  void eachSpellingOfADomainLeadsToTheOther(String unicode, String punycode) {
    assertEquals(List.of(unicode, punycode), EmailAddress.spellings(unicode));
    assertEquals(List.of(punycode, unicode), EmailAddress.spellings(punycode));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a@ｂücher.example", "a@a\u200db.example"})
  void aDomainWithoutAnExactEquivalentHasOneSpelling(String email) {
    assertEquals(List.of(email), EmailAddress.spellings(email));
  }
}
