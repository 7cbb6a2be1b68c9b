package dev.queencell.loader.merge;

import dev.queencell.cell.rate.HeldRate;
import dev.queencell.loader.measure.Reason;
import dev.queencell.loader.measure.Template;
import dev.queencell.loader.measure.WholeFile;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Exit;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.record.RecordMerge;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.node.ObjectNode;

/**
 * The command {@code loader merge A.json B.json …}: merges the JSON result files (records) of
 * several load runs, prints one line per run and one for the total, and writes the merged record.
 */
public final class MergeCommand {
  private static final double ENOUGH_OVERLAP = 0.9;
  private static final String ROW =
      "{runId:-32s} {offeredPerSec:12.1f} {achievedPushPerSec:12.1f} {deliveredPerSec:12.1f}"
          + " {latencyMs/p50:10.2f} {latencyMs/p99:10.2f}  {verdict}";
  private static final Option<String> OUT =
      Option.text("out", "merged.json", ".+", "a file", "where the merged record goes");

  public static final OptionSet OPTIONS =
      new OptionSet(
          "loader merge",
          "Merges the records of loaders that ran concurrently. Prints a line per run and a"
              + " total, and writes the merged record.",
          "RECORD.json",
          List.of(OUT));

  private MergeCommand() {}

  /** Runs the command with what follows its name; returns the exit code. */
  public static int run(PrintStream out, String... arguments) {
    var options = OPTIONS.parse(arguments);
    if (options.helpAsked()) {
      out.print(OPTIONS.help());
      return 0;
    }
    var files = options.words().stream().map(Path::of).toList();
    if (files.isEmpty()) {
      throw new BadOptionException("merge takes the record files to merge; see -h");
    }
    var target = Path.of(options.get(OUT));
    try {
      return merge(out, files, target);
    } catch (IOException e) {
      out.println("merging failed: " + Reason.of(e));
    } catch (IllegalArgumentException e) {
      out.println("merging failed: " + e.getMessage());
    }
    return Exit.SETUP_FAILED;
  }

  private static int merge(PrintStream out, List<Path> files, Path target) throws IOException {
    var records = new ArrayList<ObjectNode>();
    for (var file : files) {
      records.add(RecordMerge.read(file));
    }
    var merged = RecordMerge.merge(records);
    out.printf(
        "%-32s %12s %12s %12s %10s %10s  %s%n",
        "run", "offered/s", "achieved/s", "delivered/s", "p50 ms", "p99 ms", "verdict");
    records.forEach(record -> out.println(Template.fill(record, ROW)));
    out.println(Template.fill(merged.deepCopy().put("runId", "all"), ROW));
    double longest =
        records.stream().mapToDouble(r -> r.path("steadySeconds").asDouble(0)).max().orElse(0);
    double together = merged.path("steadySeconds").asDouble(0);
    if (together < ENOUGH_OVERLAP * longest) {
      out.printf(
          Locale.ROOT,
          "their steady windows have %.1f s of %.1f s in common: the summed rates hold only"
              + " for that overlap%n",
          together,
          longest);
    }
    if (merged.path("loaderSaturated").asBoolean(false)) {
      out.println("A LOADER WAS SATURATED, so it measured itself");
    }
    WholeFile.write(target, merged);
    out.println("record: " + target);
    var verdict = merged.path("verdict").asString();
    out.println("VERDICT: " + verdict + "; " + HeldRate.of(merged::path).text());
    return verdict.equals("FAIL") ? Exit.VERDICT_FAILED : 0;
  }
}
