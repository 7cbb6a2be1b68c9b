package dev.queencell.http.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when the log warns that the TLS certificate needs renewal. */
class TlsTest {
  @ParameterizedTest
  @CsvSource({"P6D, PT36H", "P44D, P11D", "P90D, P14D", "P3650D, P14D"})
  void aShortLivedCertificateWarnsByItsLifetime(Duration lifetime, Duration ahead) {
    var end = Instant.EPOCH.plus(lifetime);
    assertEquals(end.minus(ahead), Tls.firstWarning(Instant.EPOCH, end));
  }
}
