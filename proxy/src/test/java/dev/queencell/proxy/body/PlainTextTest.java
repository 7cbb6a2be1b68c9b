package dev.queencell.proxy.body;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class PlainTextTest {
  @Test
  void onlyAQuoteOrABackslashEndsTheTextAtAnyPlaceAndBehindAnyByte() {
    var bytes = new byte[21];
    for (int filler = 0; filler < 256; filler++) {
      for (int place = 1; place < bytes.length; place++) {
        Arrays.fill(bytes, (byte) filler);
        bytes[place] = (byte) (place % 2 == 0 ? '"' : '\\');
        int expected = filler == '"' || filler == '\\' ? 1 : Math.min(place, 19);
        assertEquals(expected, PlainText.end(bytes, 1, 19));
      }
    }
  }
}
