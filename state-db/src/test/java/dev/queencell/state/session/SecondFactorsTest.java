package dev.queencell.state.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.token.Sha256;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class SecondFactorsTest {
  @Test
  void aRecoveryCodeMayHaveDigitsForTheLettersThatTheyLookLike() {
    assertEquals(Sha256.hex("OIBA2567"), SecondFactors.hash("018a-2567"));
  }

  @Test
  void aCodeMatchesTheTestVectorOfRfc6238() {
    assertEquals(
        "081804",
        SecondFactors.timeCode("GEZDGNBVGY3TQOJQ".repeat(2), Instant.ofEpochSecond(1_111_111_109)));
  }
}
