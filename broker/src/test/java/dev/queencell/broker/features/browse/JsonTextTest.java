package dev.queencell.broker.features.browse;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.Slice;
import dev.queencell.testsupport.TestSeed;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class JsonTextTest {
  @Test
  void aTextIsFoundWhereAPatternWithOptionalWhiteSpaceFindsIt() {
    var random = new Random(TestSeed.get());
    int found = 0;
    for (int round = 0; round < 3_000; round++) {
      var json = drawn(random, 300);
      int from = random.nextInt(100);
      var part = json.substring(from, from + 1 + random.nextInt(round % 2 == 0 ? 6 : 190));
      int at = random.nextInt(part.length());
      var text = part.substring(0, at) + drawn(random, 1) + part.substring(at + random.nextInt(2));
      var spaced = Pattern.compile(text.replaceAll(" *, *", ",").replace(",", " *+, *+"));
      boolean expected = spaced.matcher(json).find();
      assertEquals(expected, new JsonText(text).isIn(Slice.utf8(json)), text + " in " + json);
      found += expected ? 1 : 0;
    }
    assertTrue(found > 300 && found < 2_700, found + " texts were found");
  }

  private static String drawn(Random random, int length) {
    return random.ints(length, 0, 6).mapToObj(i -> "00é,  ".substring(i, i + 1)).collect(joining());
  }

  @Test
  void aLongTextIsFoundAtTheEndOfARepetitivePayload() {
    var text = new JsonText("0,".repeat(127) + "7");
    var zeros = "0, ".repeat(10_000);
    assertFalse(text.isIn(Slice.utf8(zeros)));
    assertFalse(text.isIn(Slice.utf8("7")));
    assertTrue(text.isIn(Slice.utf8(zeros + "7")));
  }
}
