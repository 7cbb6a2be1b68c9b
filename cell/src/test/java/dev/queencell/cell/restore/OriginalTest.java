package dev.queencell.cell.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Refusal;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OriginalTest {
  /** A public cell on the usual ports, with further {@code NAME=VALUE}. */
  private static Original original(String more) {
    var settings = new HashMap<String, String>();
    var all = "PORT_BROKER=6632 PORT_PROXY=6711 LISTEN=0.0.0.0 TARGETS=public ENFORCE=1 " + more;
    for (var one : all.strip().split(" ", -1)) {
      settings.put("QUEENCELL_" + one.split("=", -1)[0], one.split("=", -1)[1]);
    }
    return new Original(new CellHome(Path.of("/backup"), settings));
  }

  @Test
  void aRehearsalNeedsPortsAtWhichNoClientOfProductionArrives() {
    assertEquals(2, assertThrows(Refusal.class, () -> original("").rehearse(Map.of())).exitCode());
    for (var base : List.of("6706", "6711", "6630")) {
      assertThrows(Refusal.class, () -> original("").rehearse(Map.of("port-base", base)));
    }
    assertEquals(Map.of("REHEARSAL", "1"), original("").rehearse(Map.of("port-base", "6705")));
  }

  @Test
  void aRehearsalInheritsNothingThatReachesOutAndRefusesSuchOptions() {
    assertEquals("1", original("").shape().get("ENFORCE"));
    assertFalse(original("").shape().containsKey("LISTEN"));
    Map.of(
            "listen", "127.0.0.1.example.com",
            "listen-broker", "10.0.0.1",
            "targets", "trusted",
            "archive", "/mnt/wal",
            "pg", "postgres",
            "state-pg", "postgres")
        .forEach((name, value) -> {
          var options = Map.of("port-base", "7000", name, value);
          var refusal = assertThrows(Refusal.class, () -> original("").rehearse(options));
          assertTrue(refusal.getMessage().startsWith("--" + name + " "), refusal.getMessage());
        });
    var harmless = Map.of("port-base", "7000", "listen", "127.0.0.2", "targets", "off");
    assertEquals("1", original("").rehearse(harmless).get("REHEARSAL"));
  }

  @Test
  void takingOverSwitchesOnAllThatTheOriginalHad() {
    var original = original("ARCHIVE=/mnt/wal PG_ARCHIVE=pg-0123456789abcdef");
    var settings = original.takeOver(Map.of());
    assertEquals(
        List.of("", "", "0.0.0.0", "public", "/mnt/wal"),
        List.of("REHEARSAL", "PORT_BASE", "LISTEN", "TARGETS", "ARCHIVE").stream()
            .map(settings::get)
            .toList());
    assertEquals(Optional.of(Path.of("/mnt/wal/pg-0123456789abcdef")), original.archiveFolder());
  }

  @Test
  void aCellThatSharedItsTenantStateMustBeToldWhereThatIs() {
    var original = original("STATEPG_MODE=external");
    assertThrows(Refusal.class, () -> original.takeOver(Map.of()));
    assertEquals("", original.takeOver(Map.of("state-pg", "postgres")).get("REHEARSAL"));
  }
}
