package dev.queencell.cell.backup;

import dev.queencell.cell.output.Decision;
import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command group {@code archive}: the steps of tools/lib/archive.sh that decide. */
@Command(
    name = "archive",
    description = "Starts, checks and stops WAL archiving, for vm-cell.sh up and down.",
    mixinStandardHelpOptions = true,
    subcommands = {
      ArchiveCommand.Begin.class,
      ArchiveCommand.Check.class,
      ArchiveCommand.Deleted.class,
      ArchiveCommand.End.class,
      ArchiveCommand.Lacks.class
    })
public final class ArchiveCommand {
  @Command(name = "begin", description = "Creates new archive folders, and prints their settings.")
  static final class Begin extends HomeStep {
    @Option(
        names = "--in",
        required = true,
        paramLabel = "DIR",
        description = "the directory of up --archive")
    private Path directory;

    @Parameters(
        paramLabel = "SERVER",
        description = "the PostgreSQL servers that the cell runs itself")
    private List<Server> servers = List.of();

    @Override
    protected Decision decide() throws IOException {
      if (servers.isEmpty()) {
        throw Refusal.of(
            "--archive covers the cell's own servers, and both are external; archive their WAL with their own tools");
      }
      for (var server : servers) {
        ArchiveSetup.refuseOwnArchiving(homeFolder, server);
      }
      var folders = new ArchiveSetup(share()).createFolders(directory, servers);
      var decision = new Decision().set("MOUNT", share().mountOf(directory));
      for (var server : Server.values()) {
        var folder = folders.get(server);
        decision.set(server.name(), folder == null ? null : folder.getFileName());
        if (folder == null) {
          decision.note(
              "--archive does not cover the external server %s; archive its WAL with its own tools"
                  .formatted(server));
        } else if (!share().isPrivate(folder)) {
          decision.note(
              "other users may read the tenants' data in %s; mount the share with a private mode, such as dir_mode=0700"
                  .formatted(folder));
        }
      }
      return decision;
    }
  }

  @Command(name = "check", description = "Warns if a server can't archive into its folder.")
  static final class Check extends HomeStep {
    @Parameters(
        paramLabel = "SERVER",
        description = "the PostgreSQL servers that the cell runs itself")
    private List<Server> servers = List.of();

    @Override
    protected Decision decide() throws IOException {
      var decision = new Decision();
      for (var server : servers) {
        ArchiveSetup.refuseOwnArchiving(homeFolder, server);
        ArchiveFolder.of(home(), server)
            .flatMap(new ArchiveSetup(share())::problemOf)
            .map(
                why -> "%s can't archive its WAL: %s; is the share mounted?".formatted(server, why))
            .ifPresent(decision::note);
      }
      return decision;
    }
  }

  @Command(
      name = "deleted",
      description = "Reports whether the cell's archive folders were deleted.")
  static final class Deleted extends HomeStep {
    @Override
    protected Decision decide() {
      return new Decision().set("IS_DELETED", new ArchiveSetup(share()).isFolderDeleted(home()));
    }
  }

  @Command(
      name = "end",
      description =
          "Records in archive folders that the cell kept running after it stopped using them.")
  static final class End extends HomeStep {
    @Option(
        names = "--reason",
        required = true,
        description = "why the servers stopped using the folders")
    private String reason;

    @Parameters(paramLabel = "FOLDER", description = "a folder of the archive")
    private List<Path> folders = List.of();

    @Override
    protected Decision decide() {
      var text = "at %s, %s\n".formatted(Instant.now().truncatedTo(ChronoUnit.SECONDS), reason);
      try {
        folders.forEach(folder -> share().write(folder.resolve(ArchiveFolder.ENDED), text));
      } catch (Share.Unreachable e) {
        // A share that is gone is a usual reason to leave it.
      }
      return new Decision();
    }
  }

  @Command(
      name = "lacks",
      description = "Reports which WAL of a stopped cell is missing from the archive.")
  static final class Lacks extends HomeStep {
    @Override
    protected Decision decide() {
      var decision = new Decision();
      for (var server : ArchiveFolder.of(home()).keySet()) {
        var wal = UnarchivedWal.read(home(), server);
        String lack;
        if (wal.lastGivenUp().isPresent()) {
          lack = "the WAL that %s deleted to free its disk".formatted(server);
        } else if (!wal.waiting().isEmpty()) {
          lack = "the last WAL files of %s (%d)".formatted(server, wal.waiting().size());
        } else if (Files.exists(homeFolder.resolve(server.unit(), "postmaster.pid"))) {
          lack = "the last commits of %s, which had crashed".formatted(server);
        } else {
          continue;
        }
        decision.note(
            "*** the archive lacks %s, so a restore would lose data; to have it all, mount the share, run up, and take a backup ***"
                .formatted(lack));
      }
      return decision;
    }
  }
}
