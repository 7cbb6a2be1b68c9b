package dev.queencell.cell.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.cgroup.GroupUsage;
import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.status.CellStatus.Caps;
import dev.queencell.cell.status.CellStatus.Disk;
import dev.queencell.cell.status.CellStatus.UnitStatus;
import dev.queencell.platform.sql.DatabaseAges;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class StatusOutputTest {
  private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");
  private static final long GIB = 1L << 30;
  private static final GroupUse CAPPED =
      new GroupUse(
          new dev.queencell.cell.cgroup.Caps(1.5, 2 * GIB),
          new dev.queencell.cell.cgroup.Caps(1.5, 2 * GIB),
          new GroupUsage(
              OptionalLong.of(5_000_000),
              OptionalLong.of(1_250_000),
              OptionalLong.of(200),
              OptionalLong.of(40),
              OptionalLong.of(GIB),
              OptionalLong.of(GIB + GIB / 2),
              OptionalLong.empty(),
              OptionalLong.empty(),
              OptionalLong.empty(),
              Map.of()));
  private static final UnitRun RUNNING = UnitRun.running(4711, 1, "");

  private static UnitStatus broker(UnitRun run, Health health) {
    return new UnitStatus(
        "broker", run, 6632, "queencell/broker", 3_725_000, 900, 12.34, GIB, GIB / 2, health);
  }

  private static CellStatus cell(Caps caps, UnitStatus... processes) {
    var pg =
        new PostgresView(
            Health.well(""), "18.6", Map.of("shared_buffers", "2GB"), OptionalLong.of(9 << 20));
    return new CellStatus(
        new CellHome(
            Path.of("/srv/cell"),
            Map.of(
                "QUEENCELL_HOME",
                "/srv/cell",
                "QUEENCELL_PORT_PROXY_ADMIN",
                "6712",
                "QUEENCELL_PG_MODE",
                "embedded",
                "QUEENCELL_PROXY_URL",
                "http://127.0.0.1:6711")),
        true,
        caps,
        List.of(processes),
        true,
        false,
        new CellStatus.Targets("off", false, 2),
        CellStatus.Proxies.of(
            Arrays.asList("--enforce 1 --targets off", null, "--enforce 0 --targets off")),
        pg,
        pg,
        new Disk(
            2L << 20,
            1L << 20,
            1L << 10,
            3L << 20,
            7 * GIB,
            21 * GIB,
            List.of("dev", "free"),
            List.of("cluster old, for 2 h: no route")),
        27 * 3_600L,
        new ArchiveStatus(
            "/mnt/wal",
            GIB,
            "/mnt/backups/a",
            "2027-01-02T03:00:00Z",
            false,
            List.of("it is behind")));
  }

  private static Health wellWith(DatabaseAges ages) {
    return new Health(true, "", ages, null, false, null);
  }

  private static Caps caps(GroupUse group) {
    return new Caps("cgroup", "no systemd here", 1.5, 2, group);
  }

  @Test
  void aBackupThatIsOlderThanADayIsMarked() {
    var status = cell(caps(GroupUse.read(Optional.empty(), "")));
    assertTrue(StatusText.of(status).contains("backup *** the last one is 1d03h old ***"));
    assertEquals(97_200, StatusJson.of(status).at("/backup/ageSeconds").asLong());
  }

  @Test
  void targetsThatAreOffAreNamedAndLeaveTheCellHealthy() {
    var status = cell(caps(CAPPED), broker(RUNNING, Health.well("")));
    assertTrue(StatusText.of(status).contains("*** targets are off, so 2 targets get no calls"));
    assertEquals(2, StatusJson.of(status).path("targetsWaiting").asLong());
    assertEquals(CellStatus.EXIT_HEALTHY, status.exitCode());
  }

  @Test
  void theSummaryOfAHealthyCellHasItsKindCapsAndWarnings() {
    var text = StatusText.summary(cell(caps(CAPPED), broker(RUNNING, Health.well(""))));
    assertTrue(
        text.startsWith(
            "the cell in /srv/cell is up and healthy\nkind   live, not a rehearsal\ncapped by"),
        text);
    assertTrue(text.contains("backup *** the last one"), text);
    assertFalse(text.contains("shared_buffers"), text);
    var down = cell(caps(CAPPED));
    assertEquals(StatusText.of(down), StatusText.summary(down));
  }

  @Test
  void theCapsShownAreTheKernelsNotTheAskedOnes() {
    var oneCpu = new dev.queencell.cell.cgroup.Caps(1, 0);
    var other = new GroupUse(oneCpu, oneCpu, GroupUsage.UNKNOWN).within(CAPPED.caps());
    var text = StatusText.of(cell(caps(other), broker(RUNNING, Health.well(""))));
    assertTrue(text.contains("capped by cgroup: 1 CPU and no cap on memory"), text);
    assertTrue(text.contains("*** the memory cap is not in force ***"), text);
    var json = StatusJson.of(cell(caps(other), broker(RUNNING, Health.well(""))));
    assertEquals(1.0, json.at("/caps/cpus").asDouble());
    assertTrue(json.at("/caps/memoryBytes").isNull());
    assertTrue(json.at("/caps/throttledMicros").isNull(), "what the kernel does not tell");
    assertEquals(2.0, json.at("/caps/askedMemoryGib").asDouble());
  }

  @Test
  void aCapAboveWhatTheMachineHasShowsTheMachines() {
    var status = cell(caps(CAPPED.within(new dev.queencell.cell.cgroup.Caps(1, 4 * GIB))));
    var text = StatusText.of(status);
    assertTrue(text.contains("1 CPU and 2 GiB for everything together (the machine or"), text);
    assertEquals(1.0, StatusJson.of(status).at("/caps/cpus").asDouble());
  }

  @Test
  void throttlingAndMemoryAreReportedForTheWholeCell() {
    var text = StatusText.of(cell(caps(CAPPED), broker(RUNNING, Health.well(""))));
    assertTrue(text.contains("capped by cgroup: 1.5 CPUs and 2 GiB for everything"), text);
    assertTrue(
        text.contains("throttled in 40 of 200 periods, 1.3 s in all; memory 1.0 GiB now, 1.5 GiB"),
        text);
  }

  @Test
  void anUncappedCellSaysSoLoudly() {
    var caps = new Caps("none", "asked for", 2, 8, GroupUse.NONE);
    var text = StatusText.of(cell(caps, broker(RUNNING, Health.well(""))));
    assertTrue(text.contains("*** UNCAPPED"), text);
    assertFalse(StatusJson.of(cell(caps)).at("/caps/capped").asBoolean(true));
  }

  @Test
  void aProcessIsShownWithAllThatIsKnownOfIt() {
    var json = StatusJson.of(cell(caps(CAPPED), broker(RUNNING, Health.well("standby"))));
    var process = json.at("/processes/0");
    assertEquals("broker", process.path("name").asString());
    assertEquals(4711, process.path("pid").asLong());
    assertEquals(6632, process.path("port").asInt());
    assertTrue(process.path("healthy").asBoolean());
    assertEquals(1, process.path("restarts").asInt());
    assertEquals(900, process.path("cpuMicros").asLong());
    assertEquals(12.3, process.path("cpuPercent").asDouble());
    assertEquals(GIB, process.path("memoryBytes").asLong());
    var text = StatusText.of(cell(caps(CAPPED), broker(RUNNING, Health.well("standby"))));
    assertTrue(text.contains("1h02m"), text);
    assertTrue(text.contains("well, standby"), text);
  }

  @Test
  void thePortsOfTheProcessesAndOfTheProxysAdministrationAreReported() {
    var status = cell(caps(CAPPED), broker(RUNNING, Health.well("")));
    assertEquals(6632, StatusJson.of(status).at("/ports/broker").asInt());
    assertEquals(6712, StatusJson.of(status).at("/ports/proxyAdmin").asInt());
    assertTrue(StatusText.of(status).contains("admin port 6712\n"), StatusText.of(status));
  }

  @Test
  void everyKeyForMachinesIsInTheReferenceAndNoOther() throws IOException {
    var keys = new TreeSet<String>();
    var health = wellWith(new DatabaseAges(0, 0, "", 0, 0, "", 1, 0, ""));
    collect(StatusJson.of(cell(caps(CAPPED), broker(RUNNING, health))), "", keys);
    var reference = Files.readString(Path.of("../docs/reference.md"));
    var section = reference.split("\n## The status for machines\n", -1)[1].split("\n## ", 2)[0];
    var documented =
        section
            .lines()
            .filter(line -> line.startsWith("| `"))
            .flatMap(line -> QUOTED.matcher(line.split("\\|", -1)[1]).results())
            .map(found -> found.group(1))
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(documented, keys);
  }

  /** Paths of all leaves; what is keyed by names that vary counts as a leaf. */
  private static void collect(JsonNode node, String path, Set<String> keys) {
    if (node.isArray()) {
      node.forEach(one -> collect(one, path + "[]", keys));
    } else if (node.isObject() && !path.equals("ports") && !path.endsWith(".settings")) {
      node.properties()
          .forEach(one ->
              collect(
                  one.getValue(), path.isEmpty() ? one.getKey() : path + "." + one.getKey(), keys));
    } else {
      keys.add(path);
    }
  }

  @Test
  void theExitCodeDistinguishesWellFromUnwellFromDown() {
    var well = broker(RUNNING, Health.well(""));
    var unwell = broker(RUNNING, Health.unwell("answered 503"));
    var down = broker(UnitRun.down(UnitRun.State.DOWN, 0, ""), Health.unwell("down"));
    assertEquals(0, cell(caps(CAPPED), well).exitCode());
    assertEquals(3, cell(caps(CAPPED), well, unwell).exitCode());
    assertEquals(3, cell(caps(CAPPED), well, down).exitCode());
    assertEquals(4, cell(caps(CAPPED), down, down).exitCode());
    assertTrue(StatusText.of(cell(caps(CAPPED), unwell)).contains("NOT WELL: answered 503"));
    assertTrue(StatusJson.of(cell(caps(CAPPED), down)).at("/processes/0/pid").isNull());
  }

  @Test
  void aUnitThatWaitsReportsHowLongAndHowItEnded() {
    var run = UnitRun.restarting(5, 3200, "status 137 after 0 s");
    var why = "restarting after a wait of 3.2 s; it ended with status 137 after 0 s";
    assertEquals(why, StatusReader.why(run));
    assertEquals("down", StatusReader.why(UnitRun.down(UnitRun.State.DOWN, 0, "")));
    var json = StatusJson.of(cell(caps(CAPPED), broker(run, Health.unwell(why))));
    assertEquals(3200, json.at("/processes/0/waitMs").asLong());
    assertEquals("status 137 after 0 s", json.at("/processes/0/lastExit").asString());
  }

  @Test
  void settingsAreListedForBothServers() {
    var text = StatusText.of(cell(caps(CAPPED), broker(RUNNING, Health.well(""))));
    assertTrue(text.contains("pg  PostgreSQL 18.6 (embedded), database 9 MiB"), text);
    assertTrue(text.contains("  shared_buffers=2GB\n"), text);
    assertTrue(text.contains("enforce: requests over a limit are refused"), text);
  }

  @Test
  void proxiesThatDisagreeAreMarked() {
    var status = cell(caps(CAPPED), broker(RUNNING, Health.well("")));
    var text = StatusText.of(status);
    assertTrue(text.contains("3 proxies share"), text);
    assertTrue(
        text.contains("*** they disagree: 1 with --enforce 0 --targets off; 1 with --enforce 1"),
        text);
    assertFalse(StatusJson.of(status).at("/proxy/replicasAgree").booleanValue());
    assertTrue(CellStatus.Proxies.of(Arrays.asList("same", null, "same")).agree());
  }

  @Test
  void theAgesInADatabaseAreReportedAndOldOnesAreMarked() {
    var ages =
        new DatabaseAges(
            3_725, 144_000, "process 7 of ann (psql)", 60, 5 << 20, "copy", 900, 75, "");
    var status = cell(caps(CAPPED), broker(RUNNING, wellWith(ages)));
    var text = StatusText.of(status);
    var told =
        """
          *** oldest snapshot: 1h02m and 144000 transactions old, held by process 7 of ann (psql) ***
          replication slots: copy keeps 5 MiB of WAL; the longest time without a consumer is 1m00s
          transaction ids: 900 old, of about 2 billion
          *** WAL archiving fails or lags: a WAL file has waited for 1m15s, and pg_wal grows; see the server's log ***
        statepg\
        """;
    assertTrue(text.contains(told), text);
    assertTrue(text.contains("ages: unknown"), text);
    assertEquals(3_725, StatusJson.of(status).at("/postgres/pg/ages/snapshotSeconds").intValue());
    assertTrue(StatusJson.of(status).at("/postgres/statepg/ages").isNull());
  }

  @Test
  void plansThatPromiseMoreThanTheDiskHasAreReported() {
    var status = cell(caps(CAPPED), broker(RUNNING, Health.well("")));
    var text = StatusText.of(status);
    assertTrue(
        text.contains("plans promise 21.0 GiB of storage; this disk has room for 7.0 GiB"), text);
    assertEquals(21 * GIB, StatusJson.of(status).at("/disk/promisedBytes").longValue());
    assertTrue(text.contains("still has rows: cluster old, for 2 h: no route"), text);
    assertTrue(text.contains("for ever under the plans dev, free;"), text);
    assertTrue(text.contains("define-plan PLAN default_retention_seconds="), text);
  }
}
