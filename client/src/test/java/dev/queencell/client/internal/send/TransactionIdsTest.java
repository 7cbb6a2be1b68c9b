package dev.queencell.client.internal.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class TransactionIdsTest {
  @Test
  void idsAreUuidsOfVersionSevenThatCountUp() {
    var ids = new TransactionIds();
    long first = UUID.fromString(ids.next()).getLeastSignificantBits();
    for (int i = 1; i < 5000; i++) {
      var id = UUID.fromString(ids.next());
      assertEquals(7, id.version());
      assertEquals(2, id.variant());
      assertEquals(i, (id.getLeastSignificantBits() - first) & 0xffff_ffff_ffffL);
    }
  }
}
