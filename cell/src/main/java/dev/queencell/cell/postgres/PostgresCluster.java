package dev.queencell.cell.postgres;

import dev.queencell.cell.process.Command;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.cell.process.Trees;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A PostgreSQL data directory: creates it with {@code initdb}, and configures it through one
 * generated settings file.
 *
 * <p>It always has SCRAM passwords (also over the socket), data checksums, UTF-8 and the {@code
 * C.UTF-8} locale. From PostgreSQL 17 on that is the built-in one, so that neither the machine's
 * locales nor an update of its C library can change an index's order. It is initialised beside its
 * final path and then renamed, so it is either complete or missing. An existing folder may be a
 * mount point, which a rename can't replace: it is initialised in a subfolder, and {@code
 * PG_VERSION} is moved up last.
 *
 * @param binaries the {@code initdb} and {@code postgres} to use
 * @param user the owner of the files
 * @param data the data directory
 */
public record PostgresCluster(PostgresBinaries binaries, ServiceUser user, Path data) {
  /** Our settings; it is included last, so that it wins over {@code postgresql.conf}. */
  static final String SETTINGS_FILE = "queencell.conf";

  /**
   * The superuser's present password, with which a new one is set. It lies in the data directory so
   * that every copy of the data has the password that opens it.
   */
  private static final String PASSWORD_FILE = "queencell.password";

  private static final String VERSION_FILE = "PG_VERSION";
  private static final String UNFINISHED = ".initialising";
  private static final Duration INITDB_DEADLINE = Duration.ofMinutes(2);
  private static final int FIRST_WITH_BUILTIN_LOCALE = 17;
  private static final int NAME_LENGTH_MAX = 63;

  /** Whether the data directory has been initialised. */
  public boolean exists() {
    return Files.isRegularFile(data.resolve(VERSION_FILE));
  }

  /**
   * Initialises the data directory. Its parent must exist.
   *
   * @param superuser name of the one role, which may do everything
   * @param databases to create, so that a directory that is there has them
   * @param initdbOptions beside the fixed ones
   */
  public void initialise(
      String superuser, String password, List<String> databases, String... initdbOptions) {
    requireName("user", superuser);
    databases.forEach(database -> requireName("database", database));
    var place = data.toAbsolutePath();
    boolean inPlace = Files.isDirectory(place);
    var unfinished =
        inPlace
            ? place.resolve(UNFINISHED)
            : place.resolveSibling(place.getFileName() + UNFINISHED);
    var passwordFile = place.resolveSibling(place.getFileName() + ".initial-password");
    try {
      if (inPlace) {
        takeFolder(place);
      }
      Trees.delete(unfinished);
      writePrivately(passwordFile, password + "\n");
      Files.createDirectory(
          unfinished,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      user.own(unfinished);
      var initdb = command("initdb", "--pgdata=" + unfinished, "--no-instructions");
      initdb.addAll(List.of("--username=" + superuser, "--pwfile=" + passwordFile));
      initdb.addAll(List.of("--auth=scram-sha-256", "--data-checksums", "--encoding=UTF8"));
      initdb.addAll(
          binaries.major() >= FIRST_WITH_BUILTIN_LOCALE
              ? List.of("--locale=C", "--locale-provider=builtin", "--builtin-locale=C.UTF-8")
              : List.of("--locale=C.UTF-8"));
      initdb.addAll(List.of(initdbOptions));
      Command.run(initdb, "", INITDB_DEADLINE);
      Files.writeString(
          unfinished.resolve("postgresql.conf"),
          "include '" + SETTINGS_FILE + "'\n",
          StandardOpenOption.APPEND);
      writePrivately(unfinished.resolve(SETTINGS_FILE), "");
      writePrivately(unfinished.resolve(PASSWORD_FILE), password + "\n");
      for (var database : databases) {
        createDatabase(unfinished, database);
      }
      if (inPlace) {
        moveUp(unfinished, place);
      } else {
        Files.move(unfinished, place, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      throw new IllegalStateException("can't initialise " + place + ": " + e, e);
    } finally {
      Trees.deleteQuietly(passwordFile);
      Trees.deleteQuietly(unfinished);
    }
  }

  /** Makes an empty folder the user's, and clears what an interrupted initialisation left there. */
  private void takeFolder(Path place) throws IOException {
    boolean wasInterrupted = !exists() && Files.exists(place.resolve(UNFINISHED));
    for (var entry : entries(place)) {
      if (entry.endsWith("lost+found")) {
        // A base backup fails at a folder that it can't read. fsck makes this one anew.
        var _ = entry.toFile().delete();
      } else if (!wasInterrupted) {
        throw new IOException("%s is not empty: it has %s".formatted(place, entry.getFileName()));
      } else if (!entry.endsWith(UNFINISHED)) {
        Trees.delete(entry);
      }
    }
    user.own(place.toRealPath());
    Files.setPosixFilePermissions(place, PosixFilePermissions.fromString("rwx------"));
  }

  private static void moveUp(Path unfinished, Path place) throws IOException {
    for (var entry : entries(unfinished)) {
      if (!entry.endsWith(VERSION_FILE)) {
        Files.move(entry, place.resolve(entry.getFileName()), StandardCopyOption.ATOMIC_MOVE);
      }
    }
    Files.move(
        unfinished.resolve(VERSION_FILE),
        place.resolve(VERSION_FILE),
        StandardCopyOption.ATOMIC_MOVE);
  }

  private static List<Path> entries(Path folder) throws IOException {
    try (var entries = Files.list(folder)) {
      return entries.toList();
    }
  }

  /**
   * Replaces our settings as a whole. A running server takes some of them with a reload, the others
   * with its next start.
   */
  public void configure(Map<String, String> settings) {
    var text = new StringBuilder("# Written by Queen Cell as a whole; changes here are lost.\n");
    for (var name : new TreeSet<>(settings.keySet())) {
      requireName("setting", name);
      text.append(name).append(" = ").append(quoted(settings.get(name))).append('\n');
    }
    try {
      replace(SETTINGS_FILE, text.toString());
    } catch (IOException e) {
      throw new IllegalStateException("can't write the settings of " + data + ": " + e, e);
    }
  }

  /**
   * Gives the superuser of the running server a password, hashed with the driver's default of SCRAM
   * iterations. Can be repeated after an interruption.
   *
   * @param source names the server and its superuser, and has the new password
   */
  public void setPassword(PGSimpleDataSource source) throws IOException, SQLException {
    var password = source.getPassword();
    try (var session = connectWithPresentPassword(source);
        var statement = session.createStatement()) {
      // A synchronous standby may be unavailable.
      statement.execute("SET synchronous_commit = local");
      session
          .unwrap(PGConnection.class)
          .alterUserPassword(source.getUser(), password.toCharArray(), "scram-sha-256");
    }
    replace(PASSWORD_FILE, password + "\n");
  }

  private Connection connectWithPresentPassword(PGSimpleDataSource source)
      throws IOException, SQLException {
    try {
      return source.getConnection(source.getUser(), TextFile.secret(data.resolve(PASSWORD_FILE)));
    } catch (NoSuchFileException | SQLException e) {
      // The server may have the new password already.
      return source.getConnection();
    }
  }

  private void replace(String file, String text) throws IOException {
    var next = data.resolve(file + ".next");
    writePrivately(next, text);
    Files.move(next, data.resolve(file), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Those of the settings that this version of PostgreSQL does not know; it would not start. */
  public List<String> unknownAmong(Collection<String> names) {
    var described =
        Command.run(command("postgres", "--describe-config"), "", PostgresBinaries.COMMAND_TIMEOUT);
    var known = described.lines().map(line -> line.split("\t", 2)[0]).toList();
    return names.stream()
        .filter(name -> !known.contains(name) && !name.contains("."))
        .sorted()
        .toList();
  }

  /** With the server's single-user mode, which needs neither port nor password. */
  private void createDatabase(Path folder, String database) {
    var single =
        command(
            "postgres", "--single", "-D", folder.toString(), "-c", "exit_on_error=on", "postgres");
    Command.run(single, "CREATE DATABASE \"" + database + "\"\n", INITDB_DEADLINE);
  }

  /** The command line of a PostgreSQL program as the data's user: each of them refuses root. */
  public List<String> command(String program, String... arguments) {
    var command = new ArrayList<>(user.wrap(List.of(binaries.program(program))));
    command.addAll(List.of(arguments));
    return command;
  }

  /**
   * Checks a name that goes into SQL or a file unquoted or between plain quotes.
   *
   * @throws IllegalArgumentException unless it is a plain lowercase identifier
   */
  static void requireName(String what, String name) {
    if (name.length() > NAME_LENGTH_MAX || !name.matches("[a-z_][a-z0-9_.]*")) {
      throw new IllegalArgumentException(
          "%s name is '%s'; it takes at most %d lowercase letters, digits and underscores"
              .formatted(what, name, NAME_LENGTH_MAX));
    }
  }

  private static String quoted(String value) {
    if (value.indexOf('\n') >= 0) {
      throw new IllegalArgumentException("a setting's value contains a line break");
    }
    return "'" + value.replace("\\", "\\\\").replace("'", "''") + "'";
  }

  private void writePrivately(Path file, String text) throws IOException {
    Files.deleteIfExists(file);
    Files.createFile(
        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    user.own(file);
    Files.writeString(file, text);
  }
}
