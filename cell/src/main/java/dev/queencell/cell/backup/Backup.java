package dev.queencell.cell.backup;

import dev.queencell.cell.home.SettingsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * One backup of a cell. Its folder has {@code cell.env}, {@code conf/} and {@code secrets/}, a dump
 * of each server, and a {@link Base} of each server that archived its WAL.
 *
 * @param facts of its {@code backup.env}; none for a backup that was made by hand
 */
public record Backup(Path folder, Map<String, String> facts) {
  static final String FACTS_FILE = "backup.env";

  private static final DateTimeFormatter NAME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final String NAMES =
      "[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]T[0-9][0-9][0-9][0-9][0-9][0-9]Z";

  /**
   * A base backup: a copy of a server's files, onto which WAL can be replayed. It is in tar files,
   * since a share may refuse the chmod of a plain copy. Those of release 1.0 are not compressed.
   *
   * @param firstWal where its replay begins
   * @param lastWal from where on it is consistent
   */
  public record Base(Path folder, WalName firstWal, WalName lastWal) {
    public Path dataTar() {
      return dataTar(folder);
    }

    static Path dataTar(Path folder) {
      return tar(folder, "base");
    }

    public Path walTar() {
      return tar(folder, "pg_wal");
    }

    private static Path tar(Path folder, String name) {
      var compressed = folder.resolve(name + ".tar.gz");
      return Files.exists(compressed) ? compressed : folder.resolve(name + ".tar");
    }
  }

  public Backup {
    facts = Map.copyOf(facts);
  }

  /** A folder whose facts are missing or can't be read has none. */
  public static Backup read(Path folder) {
    try {
      return new Backup(folder, SettingsFile.read(folder.resolve(FACTS_FILE)));
    } catch (IOException e) {
      return new Backup(folder, Map.of());
    }
  }

  /**
   * The backups that {@code vm-cell.sh backup} has made in a directory and nobody has renamed,
   * oldest first. Several cells and homes may share it. What is no directory has no backups.
   */
  public static List<Backup> allIn(Path directory) throws IOException {
    var backups = new ArrayList<Backup>();
    if (Files.isDirectory(directory)) {
      try (var entries = Files.newDirectoryStream(directory, NAMES)) {
        for (var entry : entries) {
          if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
            backups.add(read(entry));
          }
        }
      }
    }
    return backups.stream()
        .filter(Backup::hasItsName)
        .sorted(Comparator.comparing(Backup::name))
        .toList();
  }

  /** The name of a backup that begins then. Names sort as their times do. */
  public static String nameAt(Instant time) {
    return NAME.format(time);
  }

  public String name() {
    return folder.getFileName().toString();
  }

  /** Whether {@code vm-cell.sh backup} has made it, and nobody has renamed it. */
  boolean hasItsName() {
    return fact("NAME").equals(name());
  }

  /** When its dumps began. */
  public Optional<Instant> at() {
    return number("AT_SECONDS").map(Instant::ofEpochSecond);
  }

  /** The size of both databases, which a restore needs on disk. */
  public Optional<Long> databaseBytes() {
    return number("DATABASE_BYTES");
  }

  /** The cell's id in the tenant state, which a restore keeps. Empty in release 0.8. */
  public String cellId() {
    return fact("CELL_ID");
  }

  /** A random name of the home, which a restore does not keep. Empty in release 0.8. */
  public String homeMark() {
    return fact("HOME_MARK");
  }

  /** The cell's name and the home's path, which two machines may share. */
  public String owner() {
    return fact("OWNER");
  }

  /** When the first {@code up} ran in its home. */
  public Optional<Instant> homeBorn() {
    return number("HOME_BORN_SECONDS").map(Instant::ofEpochSecond);
  }

  /** Of the keys and secrets that it holds. Empty without an archive. */
  public String secretsDigest() {
    return fact("SECRETS_DIGEST");
  }

  /** The directory of {@code up --archive}, if the cell archived. */
  public Optional<Path> archive() {
    return Optional.of(fact("ARCHIVE")).filter(text -> !text.isEmpty()).map(Path::of);
  }

  /** The folder into which that server archived; empty for an external server. */
  public Optional<Path> archiveFolder(Server server) {
    return archive().flatMap(directory -> archiveFolder(server, directory));
  }

  /** The same in an archive that has moved to {@code directory}. */
  public Optional<Path> archiveFolder(Server server, Path directory) {
    return ArchiveFolder.named(directory, server, fact(server.name() + "_ARCHIVE"));
  }

  /** When its last base backup ended, which is the earliest time that a replay can stop at. */
  public Optional<Instant> baseEnded() {
    try {
      return Optional.of(Instant.parse(fact("BASE_ENDED")));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  /** The major version of PostgreSQL that its base backups need. */
  public Optional<Long> baseMajor() {
    return number("BASE_MAJOR");
  }

  public Optional<Base> base(Server server) {
    return WalName.parse(fact(server.name() + "_FIRST_WAL"))
        .flatMap(first ->
            WalName.parse(fact(server.name() + "_LAST_WAL"))
                .map(last -> new Base(baseFolder(folder, server), first, last)));
  }

  static Path baseFolder(Path backup, Server server) {
    return backup.resolve(server + ".base");
  }

  /** A backup that was made by hand may lack it. */
  public Path dump(Server server) {
    return folder.resolve(server + ".dump");
  }

  private String fact(String name) {
    return facts.getOrDefault(name, "");
  }

  private Optional<Long> number(String name) {
    return Optional.of(fact(name)).filter(text -> text.matches("[0-9]{1,16}")).map(Long::valueOf);
  }
}
