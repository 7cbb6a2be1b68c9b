package dev.queencell.broker.api.json;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class JsonOutTest {
  @Test
  void aUuidIsWrittenAsTheJdkWritesIt() {
    for (int i = 0; i < 1_000; i++) {
      var id = UUID.randomUUID();
      assertEquals("\"" + id + "\"", text(new JsonOut(0).uuid(id)));
    }
  }

  @Test
  void aNumberKeepsItsDigitsAroundEveryPowerOfTen() {
    for (long power = 1; power < Long.MAX_VALUE / 10; power *= 10) {
      for (long value : new long[] {power - 1, power, 3 * power, -power}) {
        assertEquals(Long.toString(value), text(new JsonOut(0).number(value)));
      }
    }
  }

  @Test
  void everyCharacterComesBackFromEveryPlaceOfAString() {
    for (char c = 0; c < 0x100; c++) {
      for (int before = 0; before <= 17; before++) {
        var string = "x".repeat(before) + c + "y".repeat(17 - before);
        assertEquals(
            string,
            JsonMapper.shared().readValue(new JsonOut(0).string(string).toBytes(), String.class));
      }
    }
  }

  private static String text(JsonOut out) {
    return new String(out.toBytes(), StandardCharsets.UTF_8);
  }
}
