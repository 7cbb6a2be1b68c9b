package dev.queencell.cell.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.cell.output.Refusal;
import java.util.List;
import org.junit.jupiter.api.Test;

class UntilTest {
  @Test
  void aTimeIsInRfc3339OrAsPostgresPrintsIt() {
    for (var text :
        List.of(
            "2027-01-02T14:30:08.5Z",
            "2027-01-02 15:30:08.5+01",
            "2027-01-02 15:30:08.5 +0100",
            "2027-01-02t09:00:08.500000999-05:30",
            "2027-01-02 14:30:08.5 UTC")) {
      assertEquals("2027-01-02T14:30:08.500000Z", Until.parse(text).toString());
    }
    assertEquals("2027-01-02T14:30:00.000000Z", Until.parse("2027-01-02 14:30Z").toString());
  }

  @Test
  void aTimeWithoutAZoneIsAWrongOption() {
    for (var text : List.of("2027-01-02 14:30:08", "yesterday", "2027-02-30T00:00:00Z")) {
      assertEquals(2, assertThrows(Refusal.class, () -> Until.parse(text)).exitCode());
    }
  }
}
