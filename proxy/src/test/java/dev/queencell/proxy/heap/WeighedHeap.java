package dev.queencell.proxy.heap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.testsupport.JavaProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** The live objects of a process after a full collection, in bytes by class. */
record WeighedHeap(Map<String, Long> bytesByClass) {
  private static final Pattern ROW = Pattern.compile("(?m)^ *\\d+: +\\d+ +(\\d+) +(\\S+)");

  /** What a collector puts in the place of dead objects. */
  private static final String FILLER = "jdk.internal.vm.Filler";

  static WeighedHeap of(JavaProcess service) throws IOException {
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    var process =
        new ProcessBuilder(jcmd, Long.toString(service.pid()), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    var histogram = new String(process.getInputStream().readAllBytes(), UTF_8);
    var bytes = new HashMap<String, Long>();
    ROW.matcher(histogram)
        .results()
        .filter(row -> !row.group(2).contains(FILLER))
        .forEach(row -> bytes.merge(row.group(2), Long.parseLong(row.group(1)), Long::sum));
    assertFalse(bytes.isEmpty(), histogram);
    return new WeighedHeap(bytes);
  }

  WeighedHeap less(WeighedHeap earlier) {
    var grown = new HashMap<>(bytesByClass);
    earlier.bytesByClass.forEach((type, bytes) -> grown.merge(type, -bytes, Long::sum));
    return new WeighedHeap(grown);
  }

  long bytes() {
    return bytesByClass.values().stream().mapToLong(Long::longValue).sum();
  }

  /** The classes that take the most, one a line. */
  String largest() {
    return bytesByClass.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(25)
        .map(entry -> "%,12d %s".formatted(entry.getValue(), entry.getKey()))
        .collect(joining("\n"));
  }
}
