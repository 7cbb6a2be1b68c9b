package dev.queencell.cell.backup;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Refusal;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** The rules of {@code up --archive DIR}: when it is refused, and when it creates folders. */
record ArchiveSetup(Share share) {
  private static final Pattern CONFLICT =
      Pattern.compile(
          "^\\h*(?:export\\h+)?(archive_(?:command|library)"
              + "|archive_mode[\\h=\"']+(?:off|false|no|0)|wal_level[\\h=\"']+minimal)",
          Pattern.MULTILINE);

  /** The owner's settings would win over those of {@code --archive}, and nothing would tell. */
  static void refuseOwnArchiving(Path home, Server server) throws IOException {
    for (var name : List.of("conf/%.local.env", "%/postgresql.conf", "%/postgresql.auto.conf")) {
      var file = home.resolve(name.replace("%", server.unit()));
      var match = CONFLICT.matcher(Files.isRegularFile(file) ? TextFile.read(file) : "");
      if (match.find()) {
        throw Refusal.of(
            "--archive can't work beside %s in %s; remove that setting, or pass --archive off"
                .formatted(match.group(1).replaceAll("[\"']", ""), file));
      }
    }
  }

  /**
   * Whether a folder of the home is missing although its share is there. A unit of systemd repeats
   * {@code --archive} at each boot, perhaps before the share is mounted, and that must not start an
   * archive below the mount point.
   */
  boolean isFolderDeleted(CellHome home) {
    try {
      return isMounted(Path.of(home.get("ARCHIVE")), Path.of(home.get("ARCHIVE_MOUNT")))
          && !ArchiveFolder.of(home).values().stream().allMatch(share::exists);
    } catch (Share.Unreachable e) {
      return false;
    }
  }

  /** The directory exists on the same mount as before, or something was mounted over it since. */
  private boolean isMounted(Path directory, Path formerMount) {
    var existing = directory;
    while (!share.exists(existing)) {
      existing = existing.getParent();
    }
    var mount = share.mountOf(existing);
    return mount.equals(formerMount) ? existing.equals(directory) : mount.startsWith(formerMount);
  }

  /** Why a server could not archive into the folder, if so; does what archive-wal.sh does. */
  Optional<String> problemOf(Path folder) {
    return share.problemOf(
        "cd -- \"$1\" && echo >test.part && sync test.part && mv test.part test && sync . && rm test",
        folder);
  }

  /** Creates a folder with a random name for each server, or none. */
  Map<Server, Path> createFolders(Path directory, List<Server> servers) {
    var folders = new EnumMap<Server, Path>(Server.class);
    for (var server : servers) {
      var name = server + "-" + HexFormat.of().toHexDigits(new SecureRandom().nextLong());
      var folder = directory.resolve(name);
      folders.put(server, folder);
      var problem = create(folder).or(() -> problemOf(folder));
      if (problem.isPresent()) {
        folders
            .values()
            .forEach(one -> asCaller().problemOf("rmdir -- \"$1/markers\" \"$1\"", one));
        throw Refusal.of(
            "the services' user can't write in %s: %s".formatted(directory, problem.get()));
      }
    }
    return folders;
  }

  /** Root helps out where the services' user may not create the folder. */
  private Optional<String> create(Path folder) {
    var script = "mkdir -p -- \"${1%/*}\" && umask 077 && mkdir -- \"$1\" \"$1/markers\"";
    var problem = share.problemOf(script, folder);
    var user = share.user().name();
    return problem.isEmpty() || user.isEmpty()
        ? problem
        : asCaller().problemOf(script + " && chown -hR -- '" + user.get() + ":' \"$1\"", folder);
  }

  private Share asCaller() {
    return new Share(ServiceUser.named(""), share.deadline());
  }
}
