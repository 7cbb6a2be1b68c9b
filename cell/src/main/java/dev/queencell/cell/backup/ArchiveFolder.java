package dev.queencell.cell.backup;

import static java.util.stream.Collectors.joining;

import dev.queencell.cell.home.CellHome;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The folder into which one server archives one history of its WAL, as it was when it was listed.
 *
 * <pre>
 * SEGMENT.gz             written by tools/lib/archive-wal.sh, with the time of its last record;
 *                        release 1.0 wrote SEGMENT, without compression
 * SEGMENT.OFFSET.backup  PostgreSQL's note of a base backup that began in that segment
 * markers/SEGMENT        a {@link Marker}
 * ended                  when and why the server stopped archiving here
 * </pre>
 *
 * <p>A segment that is missing before a later one is a <em>gap</em>, which no replay can cross. A
 * server leaves one when it gives up WAL (see {@link UnarchivedWal}).
 *
 * <p>Every method that reads a file may throw {@link Share.Unreachable}.
 */
public final class ArchiveFolder {
  static final String ENDED = "ended";
  private static final String MARKERS = "markers";
  private static final String COMPRESSED = ".gz";
  private static final Pattern LAST_WAL =
      Pattern.compile("STOP WAL LOCATION: \\S+ \\(file ([0-9A-F]{24})\\)");

  /** PostgreSQL's segments have a power of two, from this size on. */
  private static final long SEGMENT_BYTES_MIN = 1 << 20;

  /** A share answers slowly, and an archive may have a million files. */
  private static final int FILES_MEASURED_MAX = 200;

  /**
   * A backup's claim on the WAL from its base backup on. Folders of backups know nothing of each
   * other, so only the markers tell which WAL is still needed.
   *
   * @param backup where the backup was made
   * @param secretsDigest as {@link Backup#secretsDigest}
   */
  public record Marker(Path file, WalName firstWal, Path backup, String secretsDigest) {
    /** The command with which an operator releases their WAL. */
    public static String removal(List<Marker> markers) {
      return markers.stream().map(one -> "'" + one.file() + "'").collect(joining(" ", "rm ", ""));
    }
  }

  private final Share share;
  private final Path path;
  private final List<String> names;
  private final NavigableMap<WalName, String> segments = new TreeMap<>();

  /** Lists the folder. */
  public ArchiveFolder(Share share, Path path) {
    this.share = share;
    this.path = path;
    this.names = share.list(path);
    for (var name : names) {
      var plain = name.endsWith(COMPRESSED) ? name.substring(0, name.lastIndexOf('.')) : name;
      WalName.parse(plain).ifPresent(segment -> segments.put(segment, name));
    }
  }

  /** The folder into which a home's server archives; empty if it does not. */
  public static Optional<Path> of(CellHome home, Server server) {
    return home.isExternal(server.unit())
        ? Optional.empty()
        : named(Path.of(home.get("ARCHIVE")), server, home.get(server.name() + "_ARCHIVE"));
  }

  /** The folders of all servers of a home that archive. */
  public static Map<Server, Path> of(CellHome home) {
    var folders = new EnumMap<Server, Path>(Server.class);
    for (var server : Server.values()) {
      of(home, server).ifPresent(folder -> folders.put(server, folder));
    }
    return folders;
  }

  /** Only a name as {@code up --archive} gives it counts, since such a folder may be deleted. */
  static Optional<Path> named(Path directory, Server server, String name) {
    return Optional.of(name)
        .filter(one -> one.matches(server + "-[0-9a-f]{16}"))
        .map(directory::resolve);
  }

  public Path path() {
    return path;
  }

  public boolean has(WalName segment) {
    return segments.containsKey(segment);
  }

  /** The file that has the segment, or would have it. */
  public Path file(WalName segment) {
    return path.resolve(segments.getOrDefault(segment, segment + COMPRESSED));
  }

  public Optional<WalName> newest() {
    return segments.descendingKeySet().stream().findFirst();
  }

  public Optional<WalName> newestOn(String timeline) {
    return segments.descendingKeySet().stream()
        .filter(segment -> segment.timeline().equals(timeline))
        .findFirst();
  }

  /** When the server last wrote to a segment that the folder has. */
  public Instant writtenAt(WalName segment) {
    return share.modified(file(segment));
  }

  /** The size of each segment without compression; empty if none of the newest is whole. */
  public Optional<Long> segmentBytes() {
    return segments.descendingKeySet().stream()
        .limit(FILES_MEASURED_MAX)
        .map(segment -> share.contentBytes(file(segment)))
        .filter(bytes -> bytes >= SEGMENT_BYTES_MIN && Long.bitCount(bytes) == 1)
        .findFirst();
  }

  /** The first gap that a replay from {@code first} meets; that segment itself if it is missing. */
  public Optional<WalName> firstMissing(WalName first) {
    var bytes = segmentBytes();
    if (!has(first) || bytes.isEmpty()) {
      return Optional.of(first);
    }
    var newest = newestOn(first.timeline()).orElseThrow();
    return Stream.iterate(first, name -> name.isBefore(newest), name -> name.next(bytes.get()))
        // A listing may skip a file that arrives meanwhile.
        .filter(name -> !has(name) && !share.exists(file(name)))
        .findFirst();
  }

  /** Oldest first. */
  public List<Marker> markers() {
    return share.list(path.resolve(MARKERS)).stream()
        .flatMap(name -> WalName.parse(name).stream())
        .sorted()
        .map(this::marker)
        .toList();
  }

  private Marker marker(WalName firstWal) {
    var file = markerFile(path, firstWal);
    var lines = (share.read(file) + "\n\n").lines().toList();
    return new Marker(file, firstWal, Path.of(lines.get(0)), lines.get(1));
  }

  static Path markerFile(Path folder, WalName firstWal) {
    return folder.resolve(MARKERS, firstWal.text());
  }

  /** The last segment of the base backup that began in {@code first}, once its note is here. */
  Optional<WalName> lastWalOfBackup(WalName first) {
    return names.stream()
        .filter(name -> name.startsWith(first.text()) && name.endsWith(".backup"))
        .flatMap(name -> LAST_WAL.matcher(share.read(path.resolve(name))).results())
        .map(match -> new WalName(match.group(1)))
        .findFirst();
  }

  /** The earlier segments, with their notes and unfinished copies. */
  List<Path> filesBefore(WalName segment) {
    return names.stream()
        .filter(name ->
            WalName.parse(name.replaceFirst("\\..*", ""))
                .filter(one -> one.isBefore(segment))
                .isPresent())
        .map(path::resolve)
        .toList();
  }

  /** When and why the cell has outlived this folder; empty while the server archives here. */
  public Optional<String> ended() {
    return names.contains(ENDED)
        ? Optional.of(share.read(path.resolve(ENDED)).strip())
        : Optional.empty();
  }

  /** Estimated from evenly spaced files, if there are many. */
  public long sizeBytes() {
    var all = List.copyOf(segments.values());
    int count = Math.min(all.size(), FILES_MEASURED_MAX);
    var sample =
        IntStream.range(0, count).mapToObj(i -> path.resolve(all.get(i * all.size() / count)));
    return count == 0 ? 0 : share.totalBytes(sample.toList()) * all.size() / count;
  }
}
