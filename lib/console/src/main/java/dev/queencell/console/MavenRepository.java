package dev.queencell.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The Java client and its Spring Boot starter, in the layout of a Maven repository. The proxy's
 * build copies their jars and poms into its own jar. The broker's jar has none, because the
 * client's tests depend on the broker.
 */
final class MavenRepository {
  static final String FOLDER = "maven/dev/queencell/";
  static final String CHECKSUM = ".sha1";

  private static final List<String> ARTIFACTS = List.of("client", "client-spring-boot-starter");

  private MavenRepository() {}

  /** The jars, source jars and poms of a version. */
  static Stream<String> namesOf(String version) {
    return ARTIFACTS.stream()
        .map(artifact -> FOLDER + artifact + "/" + version + "/" + artifact + "-" + version)
        .flatMap(stem -> Stream.of(stem + ".jar", stem + "-sources.jar", stem + ".pom"));
  }

  /** The content of one of those names, if this build has it. */
  static Optional<byte[]> built(String name) throws IOException {
    var path = name.substring(FOLDER.length()).replaceFirst("[^/]+\\.pom$", ".flattened-pom.xml");
    try (var in = MavenRepository.class.getResourceAsStream("libraries/maven/" + path)) {
      return in == null ? Optional.empty() : Optional.of(in.readAllBytes());
    }
  }

  /** The artifact whose {@code maven-metadata.xml} has this name. */
  static Optional<String> artifactOfMetadata(String name) {
    return ARTIFACTS.stream()
        .filter(artifact -> name.equals(FOLDER + artifact + "/maven-metadata.xml"))
        .findFirst();
  }

  static byte[] metadata(String artifact, String release, List<String> versions) {
    return """
    <metadata>
      <groupId>dev.queencell</groupId>
      <artifactId>%s</artifactId>
      <versioning>
        <release>%s</release>
        <versions>
          <version>%s</version>
        </versions>
      </versioning>
    </metadata>
    """
        .formatted(artifact, release, String.join("</version>\n      <version>", versions))
        .getBytes(UTF_8);
  }

  /** Maven's default checksum. It only detects a damaged download. */
  static String sha1(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1", e);
    }
  }
}
