package dev.queencell.loader.pipeline;

import dev.queencell.loader.account.Produced;
import dev.queencell.loader.account.StageAccount;
import dev.queencell.loader.measure.LineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The stages of the simulated hotel pipeline, and the pushes to their queues, warm-up included. In
 * each of two independent flows, queues and consumer groups alternate: {@code cm-avail} → {@code
 * cm-db} → {@code cm-ota-sync} → {@code ota-1..n}, and {@code cm-prices} → {@code cm-cal} → {@code
 * cm-ota-prices} → {@code otap-1..n}.
 *
 * <p>The file {@code produced.meta} beside the stage logs keeps the pushes, one fact a line. A
 * property is a hotel, an OTA an online travel agency, and {@code causes} the most redeliveries
 * that failures explain:
 *
 * <pre>
 * properties N
 * ota-groups N
 * causes N
 * QUEUE PROPERTY FIRST HIGHEST
 * QUEUE PROPERTY failed SEQUENCE
 * </pre>
 */
final class Pipeline {
  static final int FLOWS = 2;
  static final List<String> QUEUES =
      List.of("cm-avail", "cm-ota-sync", "cm-prices", "cm-ota-prices");
  private static final String META = "produced.meta";
  private static final int PROPERTIES_MAX = 1_000_000;

  /** Each flow's first stage before its final ones. */
  final List<Stage> stages = new ArrayList<>();

  /** The pushes to each queue. */
  final Map<String, Produced> produced = new LinkedHashMap<>();

  /** How many redelivered messages the consumers' failures can account for, at most. */
  long causes;

  private int properties;
  private int otaGroups;

  Pipeline(int properties, int otaGroups) {
    this.otaGroups = otaGroups;
    openQueues(properties);
    openStages();
  }

  /** Reads a run's files, each as a stream. */
  Pipeline(Path directory) throws IOException {
    LineFile.read(directory.resolve(META), ", which is not what -mode cm writes", this::readFact);
    openStages();
    for (var stage : stages) {
      LineFile.read(stage.log(directory), "; it takes a property and a sequence", stage::replay);
    }
  }

  private void openQueues(int propertyCount) {
    properties = propertyCount;
    QUEUES.forEach(queue -> produced.put(queue, new Produced(properties)));
  }

  private void openStages() {
    addFlow(0, "cm-avail", "cm-db", "cm-ota-sync", "ota-");
    addFlow(1, "cm-prices", "cm-cal", "cm-ota-prices", "otap-");
  }

  private void addFlow(int flow, String queue, String group, String next, String finalGroups) {
    stages.add(new Stage(flow, queue, group, next, new StageAccount(properties)));
    for (int i = 1; i <= otaGroups; i++) {
      stages.add(new Stage(flow, next, finalGroups + i, null, new StageAccount(properties)));
    }
  }

  Stage first(int flow) {
    return stages.get(flow * stages.size() / FLOWS);
  }

  Produced entered(int flow) {
    return produced.get(first(flow).queue());
  }

  /** The outstanding deliveries: an event has to pass every stage of its flow. */
  long open() {
    return stages.stream()
        .mapToLong(stage -> Math.max(0, entered(stage.flow()).count() - stage.account().unique()))
        .sum();
  }

  StageTable table() {
    var sums = new LinkedHashMap<String, StageAccount.Sums>();
    for (var stage : stages) {
      var own = produced.get(stage.queue());
      var first = first(stage.flow()).account();
      sums.put(stage.name(), stage.account().against(own, entered(stage.flow()), first));
    }
    return new StageTable(sums, causes > 0);
  }

  void write(Path directory) throws IOException {
    try (var out = Files.newBufferedWriter(directory.resolve(META))) {
      out.write(
          "properties %d\nota-groups %d\ncauses %d\n".formatted(properties, otaGroups, causes));
      for (var queue : QUEUES) {
        var pushes = produced.get(queue);
        for (int p = 0; p < properties; p++) {
          if (pushes.highest(p) >= 0) {
            out.write(queue + " " + p + " " + pushes.base(p) + " " + pushes.highest(p) + "\n");
          }
          for (int sequence : pushes.failed(p)) {
            out.write(queue + " " + p + " failed " + Integer.toUnsignedString(sequence) + "\n");
          }
        }
      }
    }
  }

  private void readFact(String line) {
    var words = line.split(" ", -1);
    switch (words[0]) {
      case "properties" -> openQueues(Math.clamp(Long.parseLong(words[1]), 0, PROPERTIES_MAX));
      case "ota-groups" -> otaGroups = Integer.parseInt(words[1]);
      case "causes" -> causes = Long.parseLong(words[1]);
      default -> readPushes(produced.get(words[0]), words);
    }
  }

  private static void readPushes(Produced produced, String... words) {
    int property = Integer.parseInt(words[1]);
    if (words[2].equals("failed")) {
      produced.failed(property, Long.parseLong(words[3]));
    } else {
      produced.accepted(property, Long.parseLong(words[2]));
      produced.accepted(property, Long.parseLong(words[3]));
    }
  }
}
