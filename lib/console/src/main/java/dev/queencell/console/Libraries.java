package dev.queencell.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Serves the client libraries for download. This build's version always comes from its own jar, and
 * any other from the {@link LibraryArchive}, so that an upgrade of the cell breaks no tenant's
 * build. Thread-safe.
 */
public final class Libraries {
  /** The version in the name of a package, or in the folder of a Maven artifact. */
  private static final Pattern VERSION =
      Pattern.compile(
          "(?:queencell-|maven/dev/queencell/[a-z-]+/)(\\d[\\w.-]{0,40}?)(?:/.*|\\.tgz|-py3-.*)");

  private final LibraryArchive archive;

  /** The files of this build that have been requested. */
  private final Map<String, byte[]> own = new ConcurrentHashMap<>();

  Libraries(LibraryArchive archive) {
    this.archive = archive;
  }

  /** Passes on the name and content of each file of this build that an archive should keep. */
  public static void forEachOwnFile(BiConsumer<String, byte[]> keep) {
    for (var name : namesOf(LibraryPackages.VERSION)) {
      built(name).ifPresent(bytes -> keep.accept(name, bytes));
    }
  }

  /**
   * A package, {@code index.json} with the file names of this build's packages, or a file of the
   * {@link MavenRepository}; 404 for any other name.
   */
  PageFile file(String name) {
    if (name.equals("index.json")) {
      var index =
          Json.object()
              .put("python", LibraryPackages.WHEEL)
              .put("typescript", LibraryPackages.TARBALL);
      return PageFile.text("application/json", Json.bytes(index));
    }
    if (name.startsWith(MavenRepository.FOLDER) && name.endsWith(MavenRepository.CHECKSUM)) {
      var bytes = bytes(name.substring(0, name.lastIndexOf('.')));
      return PageFile.text("text/plain", MavenRepository.sha1(bytes).getBytes(UTF_8));
    }
    var bytes = bytes(name);
    return switch (name.substring(name.lastIndexOf('.') + 1)) {
      case "whl" -> PageFile.archive("application/zip", bytes);
      case "tgz" -> PageFile.archive("application/gzip", bytes);
      case "jar" -> PageFile.archive("application/java-archive", bytes);
      default -> PageFile.text("application/xml", bytes);
    };
  }

  /**
   * Asks the archive only for names that it may have, so that its outage fails no other request.
   */
  private byte[] bytes(String name) {
    var artifact = MavenRepository.artifactOfMetadata(name);
    if (artifact.isPresent()) {
      return MavenRepository.metadata(artifact.get(), LibraryPackages.VERSION, versions());
    }
    var version =
        versionOf(name).filter(each -> namesOf(each).contains(name)).orElseThrow(PageFile::missing);
    if (version.equals(LibraryPackages.VERSION)) {
      return own.computeIfAbsent(name, _ -> built(name).orElseThrow(PageFile::missing));
    }
    if (!archive.names().contains(name)) {
      throw PageFile.missing();
    }
    return archive.read(name);
  }

  /** Without the archive, only this build's. */
  private List<String> versions() {
    try {
      var kept = archive.names().stream().flatMap(name -> versionOf(name).stream());
      return Stream.concat(kept, Stream.of(LibraryPackages.VERSION)).distinct().toList();
    } catch (HttpProblem e) {
      return List.of(LibraryPackages.VERSION);
    }
  }

  private static Optional<String> versionOf(String name) {
    var matcher = VERSION.matcher(name);
    return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
  }

  private static List<String> namesOf(String version) {
    var packages =
        Stream.of(LibraryPackages.wheelName(version), LibraryPackages.tarballName(version));
    return Stream.concat(packages, MavenRepository.namesOf(version)).toList();
  }

  private static Optional<byte[]> built(String name) {
    try {
      if (name.equals(LibraryPackages.WHEEL)) {
        return Optional.of(LibraryPackages.wheel());
      }
      return name.equals(LibraryPackages.TARBALL)
          ? Optional.of(LibraryPackages.tarball())
          : MavenRepository.built(name);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
