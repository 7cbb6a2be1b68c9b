package dev.queencell.measure.figure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class UnitTest {
  @Test
  void threeDigitsCount() {
    assertEquals("0.123", Unit.CPUS.text(0.1234));
    assertEquals("1.23", Unit.CPUS.text(1.234));
    assertEquals("12.3", Unit.CPUS.text(12.34));
    assertEquals("1,234", Unit.CPUS.text(1234.4));
    assertEquals("0", Unit.CPUS.text(0));
  }

  @Test
  void numbersCarryTheirUnit() {
    assertEquals("2,000/s", Unit.PER_SECOND.text(2000));
    assertEquals("0.4/s", Unit.PER_SECOND.text(0.4));
    assertEquals("741 ms", Unit.MS.text(741.2));
    assertEquals("53.8 s", Unit.MS.text(53_805));
    assertEquals("840 µs", Unit.MICROS.text(840.4));
    assertEquals("4.00 GiB", Unit.BYTES.text(4L << 30));
    assertEquals("12.3%", Unit.SHARE.text(0.123));
  }

  @Test
  void aCapReadsAsItWasAskedFor() {
    assertEquals("1 CPU", Unit.CAP_CPUS.text(1));
    assertEquals("0.5 CPUs", Unit.CAP_CPUS.text(0.5));
    assertEquals("20 CPUs", Unit.CAP_CPUS.text(20));
    assertEquals("4 GiB", Unit.CAP_BYTES.text(4L << 30));
    assertEquals("1.25 GiB", Unit.CAP_BYTES.text(1.25 * (1L << 30)));
    assertEquals("–", Unit.CAP_CPUS.text(Double.NaN));
  }

  @Test
  void theUnknownIsADashAndNeverZero() {
    for (var unit : Unit.values()) {
      assertEquals("–", unit.text(Double.NaN));
    }
  }
}
