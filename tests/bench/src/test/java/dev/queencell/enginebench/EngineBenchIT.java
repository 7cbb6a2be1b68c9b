package dev.queencell.enginebench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the benchmark of the engine for seconds, at rates that say nothing about speed. */
class EngineBenchIT {
  private static final Pattern VERIFIED =
      Pattern.compile("PASS, (rate held|RATE NOT HELD): [1-9][\\d,]* messages pushed");

  private final StringWriter out = new StringWriter();

  @Test
  void thePipelineDeliversEveryEventToEveryGroup() {
    assertVerified("pipeline --rate 100 --partitions 10");
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "ack --payload text --dedup 60", "rotating"})
  void batchesAreDeliveredOnceAndInOrder(String workload) {
    assertVerified(workload + " --rate 2000");
  }

  @Test
  void itStopsWhenTheDiskIsLow() {
    assertEquals(
        EngineBench.DISK_LOW, run("auto --rate 100 --free-disk-gb 1000000"), out::toString);
  }

  private void assertVerified(String arguments) {
    int status = run(arguments + " --warm-up 0 --seconds 3 --free-disk-gb 0");
    var verdict = VERIFIED.matcher(out.toString());
    assertTrue(verdict.find(), out::toString);
    boolean isHeld = verdict.group(1).equals("rate held");
    assertEquals(isHeld ? EngineBench.HELD : EngineBench.NOT_HELD, status);
  }

  private int run(String arguments) {
    var writer = new PrintWriter(out, true);
    return EngineBench.commandLine().setOut(writer).setErr(writer).execute(arguments.split(" "));
  }
}
