package dev.queencell.cell.restore;

import dev.queencell.cell.backup.Backup;
import dev.queencell.cell.backup.Server;
import dev.queencell.cell.backup.Share;
import dev.queencell.cell.output.DecidingCommand;
import dev.queencell.cell.output.Decision;
import dev.queencell.cell.process.ServiceUser;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommand {@code restore}, which prints a {@link BackupChoice} and its {@link RestorePlan}.
 */
@Command(name = "restore", description = "Prints which backup and which WAL a restore will use.")
public final class RestoreCommand extends DecidingCommand {
  @Parameters(paramLabel = "DIR", description = "a backup, or a folder of backups")
  private Path folder;

  @Option(names = "--until", paramLabel = "WHEN", description = "latest, backup or a time")
  private String untilText = "";

  @Option(
      names = "--from-archive",
      paramLabel = "DIR",
      description = "the archive's location, if it has moved")
  private Path movedTo;

  @Option(names = "--shares-state", description = "restores only the messages")
  private boolean sharesState;

  @Option(names = "--user", paramLabel = "NAME", description = "the user that may read the archive")
  private String user = "";

  @Option(
      names = "--share-seconds",
      paramLabel = "S",
      description = "the timeout for a network share")
  private int shareSeconds = 60;

  @Override
  protected Decision decide() throws IOException {
    var until = Until.parse(untilText);
    var share = new Share(ServiceUser.named(user), Duration.ofSeconds(shareSeconds));
    var archives = new Archives(share, movedTo);
    var choice = BackupChoice.of(folder, until, archives);
    var backup = choice.backup();
    var servers = sharesState ? List.of(Server.PG) : List.of(Server.values());
    var plan = RestorePlan.of(backup, until, servers, archives);
    var decision =
        new Decision()
            .set("BACKUP", backup.folder())
            .set("TEXT", backup.folder() + (until.replays() ? " until " + until : ""))
            .set("TARGET", until instanceof Until.Time ? until : null)
            .set("AT_SECONDS", plan.at().map(Instant::getEpochSecond).orElse(null))
            .set("NEEDED_MB", plan.neededBytes(backup) >> 20)
            .set("LIMITS", String.join("\n", plan.limits()));
    plan.sources().forEach((server, source) -> describe(decision, backup, server + "_", source));
    choice.doubt().ifPresent(decision::note);
    return decision;
  }

  private static Decision describe(
      Decision decision, Backup backup, String prefix, RestorePlan.Source source) {
    return switch (source) {
      case RestorePlan.Dump(var file) -> decision.set(prefix + "DUMP", file);
      case RestorePlan.Copy(var from, var major) ->
          decision.set(prefix + "BASE", from).set(prefix + "MAJOR", major);
      case RestorePlan.Archived(var base, var end) ->
          decision
              .set(prefix + "BASE", base.folder())
              .set(prefix + "MAJOR", backup.baseMajor().orElse(null))
              .set(prefix + "DATA_TAR", base.dataTar())
              .set(prefix + "WAL_TAR", base.walTar())
              .set(prefix + "FIRST_WAL", base.firstWal())
              .set(prefix + "ARCHIVE", end.folder().path())
              .set(prefix + "NEWEST_WAL", end.newest())
              .set(prefix + "NEWEST_AT", Until.text(end.writtenAt()));
    };
  }
}
