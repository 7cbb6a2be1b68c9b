package dev.queencell.cell.backup;

import dev.queencell.cell.output.Decision;
import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command group {@code backup}: the steps of tools/lib/backup.sh that decide. */
@Command(
    name = "backup",
    description = "Names and prunes backups, for vm-cell.sh backup.",
    mixinStandardHelpOptions = true,
    subcommands = {BackupCommand.Prune.class, BackupCommand.Publish.class})
public final class BackupCommand {
  /** The ten minutes that archive-wal.sh gives a copy, and the archiver's pause after a failure. */
  private static final Duration ARCHIVER_IDLE_MAX = Duration.ofMinutes(11);

  abstract static class Step extends HomeStep {
    @Option(
        names = "--draft",
        required = true,
        description = "the folder of the unfinished backup, beside the other backups")
    Path draft;

    @Option(names = "--cell-id", required = true, description = "the cell's id in the tenant state")
    private String cellId;

    @Option(names = "--home-mark", required = true, description = "the home's random name")
    private String homeMark;

    @Option(
        names = "--home-born",
        required = true,
        description = "when the home was created, in seconds since the epoch")
    private long homeBornSeconds;

    final Origin origin() {
      var owner = home().get("CELL_SLUG") + " at " + homeFolder;
      return new Origin(cellId, homeMark, owner, Instant.ofEpochSecond(homeBornSeconds));
    }
  }

  @Command(
      name = "prune",
      description = "Deletes surplus backups and their WAL, unless the archive is unreachable.")
  static final class Prune extends Step {
    @Option(names = "--keep", description = "how many of the home's backups to keep; default all")
    private Optional<Integer> keep = Optional.empty();

    @Option(
        names = "--made",
        description = "the backup that was just taken; omitted when pruning before a backup")
    private Optional<Path> made = Optional.empty();

    @Override
    protected Decision decide() throws IOException {
      var decision = new Decision();
      try {
        prune(decision);
        return decision;
      } catch (Share.Unreachable e) {
        if (made.isPresent()) {
          throw Refusal.of(
              "the backup %s is complete, but %s".formatted(made.get(), e.getMessage()));
        }
        return decision.note(e.getMessage()).set("IS_AWAY", true);
      }
    }

    private void prune(Decision decision) throws IOException {
      var home = home();
      var pruning = new Pruning(home, share(), line -> decision.set("REPORT", line));
      ArchiveFolder.of(home).values().forEach(share()::list);
      var retention =
          Retention.of(
              Backup.allIn(draft.getParent()),
              origin(),
              keep.orElse(Integer.MAX_VALUE),
              made,
              !home.get("ARCHIVE").isEmpty());
      for (var backup : retention.surplus()) {
        pruning.delete(backup, draft);
      }
      pruning.pruneArchive();
      if (made.isEmpty()) {
        return;
      }
      pruning.complaints(keep.isPresent() ? retention.kept() : List.of()).forEach(decision::note);
      if (keep.isPresent() && !retention.foreign().isEmpty()) {
        decision.set(
            "REPORT",
            "--keep leaves alone the backups of other cells and former homes: %d in %s, of which the newest is %s"
                .formatted(
                    retention.foreign().size(),
                    draft.getParent(),
                    retention.foreign().getLast().name()));
      }
    }
  }

  @Command(
      name = "publish",
      description = "Completes the draft: writes its metadata and archive markers, and renames it.")
  static final class Publish extends Step {
    @Option(
        names = "--at",
        required = true,
        description = "when the backup started, in seconds since the epoch")
    private long atSeconds;

    @Option(
        names = "--database-bytes",
        required = true,
        description = "the total size of both databases")
    private long databaseBytes;

    @Option(names = "--secrets", required = true, description = "the digest of the draft's secrets")
    private String secretsDigest;

    @Option(names = "--with-base", description = "the draft has verified base backups")
    private boolean withBase;

    @Override
    protected Decision decide() throws IOException {
      var decision = new Decision();
      var made = new Draft(home(), share(), draft, Instant.ofEpochSecond(atSeconds), secretsDigest);
      try {
        if (withBase) {
          made.claimWal(Instant.now(), ARCHIVER_IDLE_MAX);
        }
      } catch (IllegalStateException e) {
        decision.note(e.getMessage());
      }
      var backup = made.publish(origin(), databaseBytes);
      return decision
          .set("FOLDER", backup.folder())
          .set("HAS_BASE", backup.baseEnded().isPresent());
    }
  }
}
