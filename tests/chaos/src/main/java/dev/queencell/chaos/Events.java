package dev.queencell.chaos;

import dev.queencell.measure.file.JsonFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import tools.jackson.databind.json.JsonMapper;

/**
 * The event log of a fault-injection run. Every event is printed as a line, and added to {@code
 * events.csv} and {@code events.json}. Both files are valid after each event, so a run may end at
 * any time.
 */
final class Events {
  private final Path out;
  private final long beganEpochMs;
  private final Stage stage;
  private final List<Event> events = new ArrayList<>();

  /**
   * One event of a fault-injection run, as a row of its CSV and JSON log.
   *
   * @param fault for a verdict, the name of the load or client
   * @param event {@code began}, {@code ended}, {@code well} (all processes are healthy), {@code
   *     delivering}, and at the end {@code verdict}; exceptionally {@code started} (the script had
   *     to start PostgreSQL), {@code not-well}, {@code not-delivering}, {@code skipped} (impossible
   *     on this cell) or {@code left-out} (no time)
   * @param ms since the fault began, or for events after {@code ended} since it ended; null where
   *     no time belongs to the event
   */
  record Event(long epochMs, String fault, String event, Long ms, String note) {}

  /** Prints times as seconds since {@code beganEpochMs}. */
  Events(Path out, long beganEpochMs, Stage stage) throws IOException {
    this.out = out;
    this.beganEpochMs = beganEpochMs;
    this.stage = stage;
    Files.writeString(out.resolve("events.csv"), "epochMs,fault,event,ms,note\n");
  }

  void add(String fault, String event, String note) throws IOException {
    add(fault, event, null, note);
  }

  void add(String fault, String event, Long ms, String note) throws IOException {
    long now = stage.nowEpochMs();
    stage.print("%8s  %-14s %-12s %s".formatted(seconds(now - beganEpochMs), fault, event, note));
    var row =
        "%d,%s,%s,%s,\"%s\"\n"
            .formatted(now, fault, event, Objects.toString(ms, ""), note.replace("\"", "\"\""));
    Files.writeString(out.resolve("events.csv"), row, StandardOpenOption.APPEND);
    events.add(new Event(now, fault, event, ms, note));
    var json = JsonMapper.shared().writeValueAsString(events);
    JsonFile.replace(out.resolve("events.json"), json + "\n");
  }

  /** Such as {@code 1.5 s}. */
  static String seconds(long ms) {
    return "%d.%d s".formatted(ms / 1000, ms % 1000 / 100);
  }
}
