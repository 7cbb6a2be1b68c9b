package dev.queencell.cell.restore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.queencell.cell.backup.Backup;
import dev.queencell.cell.backup.WalName;
import dev.queencell.cell.output.DecidingCommand;
import dev.queencell.cell.output.Decision;
import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommand {@code replay}, which prints the verdict on a {@link Replay}. */
@Command(
    name = "replay",
    description =
        "Reads a server's log from standard input, and checks whether its WAL replay succeeded.")
public final class ReplayCommand extends DecidingCommand {
  @Parameters(paramLabel = "DIR", description = "the server's data directory")
  private Path data;

  /** Null for a replay with the operator's own {@code restore_command}. */
  @ArgGroup(exclusive = false)
  private Planned planned;

  /** What {@link RestoreCommand} has printed. */
  private static final class Planned {
    @Option(names = "--backup", required = true, paramLabel = "DIR")
    private Path backup;

    @Option(names = "--until", required = true, paramLabel = "WHEN")
    private String until;

    @Option(names = "--archive", required = true, paramLabel = "DIR")
    private Path archive;

    @Option(names = "--newest", required = true, paramLabel = "SEGMENT")
    private String newest;

    @Option(names = "--newest-at", required = true, paramLabel = "TIME")
    private String newestAt;

    @Option(names = "--requests", required = true, paramLabel = "FILE")
    private Path requests;
  }

  @Override
  protected Decision decide() throws IOException {
    var log = new String(System.in.readAllBytes(), ISO_8859_1);
    var replay = new Replay(log, Files.notExists(data.resolve("recovery.signal")));
    return planned == null ? ofOwnCommand(replay) : ofArchive(replay);
  }

  private Decision ofOwnCommand(Replay replay) {
    if (replay.hasEnded() && replay.restoredFiles() == 0) {
      throw Refusal.of(
          """
          the server has restored no file from the archive, so all that came after the base backup would be lost. Is the share mounted, is the path in restore_command right, and may the services' user read it? Then run up again
            to restore the base backup alone, remove restore_command from conf/%s.local.env, and run up\
          """
              .formatted(data.getFileName()));
    }
    return new Decision()
        .set("OUTCOME", replay.hasEnded() ? Replay.Outcome.SOUND : Replay.Outcome.FAILED)
        .set("TEXT", replay.restoredFiles() + " files; " + replay.lastCommitText());
  }

  private Decision ofArchive(Replay replay) throws IOException {
    List<String> requests =
        Files.exists(planned.requests) ? Files.readAllLines(planned.requests) : List.of();
    var verdict =
        replay.judge(
            Until.parse(planned.until),
            Backup.read(planned.backup).baseEnded().orElseThrow(),
            new WalName(planned.newest),
            requests.stream().map(WalName::new).toList());
    var text = replay.lastCommitText() + "; the archive's newest file is of " + planned.newestAt;
    var decision = new Decision().set("TEXT", text);
    return switch (verdict) {
      case Replay.Outcome outcome -> decision.set("OUTCOME", outcome);
      case Replay.Gap(var reached, var at) ->
          decision
              .set("OUTCOME", "GAP")
              .set(
                  "GAP",
                  "%s is as far as %s can be replayed: %s is missing or damaged, although the archive goes on until %s"
                      .formatted(
                          Until.text(reached),
                          data.getFileName(),
                          planned.archive.resolve(at.text()),
                          planned.newestAt));
    };
  }
}
