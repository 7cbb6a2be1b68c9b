package dev.queencell.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/**
 * Serves the Java client and its Spring Boot starter for download, in the layout of a Maven
 * repository. The proxy's build copies their jars and poms into its own jar. The broker's jar has
 * none, because the client's tests depend on the broker.
 */
final class MavenRepository {
  static final String FOLDER = "maven/dev/queencell/";

  private static final List<String> ARTIFACTS = List.of("client", "client-spring-boot-starter");
  private static final String CHECKSUM = ".sha1";

  private MavenRepository() {}

  /** A jar, a pom, an artifact's {@code maven-metadata.xml}, or the checksum of one; else 404. */
  static PageFile file(String name, String version) throws IOException {
    if (name.endsWith(CHECKSUM)) {
      var bytes = bytes(name.substring(0, name.length() - CHECKSUM.length()), version);
      return PageFile.text("text/plain", sha1(bytes).getBytes(UTF_8));
    }
    var bytes = bytes(name, version);
    return name.endsWith(".jar")
        ? PageFile.archive("application/java-archive", bytes)
        : PageFile.text("application/xml", bytes);
  }

  private static byte[] bytes(String name, String version) throws IOException {
    for (var artifact : ARTIFACTS) {
      var folder = artifact + "/" + version + "/";
      var stem = folder + artifact + "-" + version;
      if (name.equals(FOLDER + stem + ".jar")) {
        return resource(stem + ".jar");
      }
      if (name.equals(FOLDER + stem + ".pom")) {
        return resource(folder + ".flattened-pom.xml");
      }
      if (name.equals(FOLDER + artifact + "/maven-metadata.xml")) {
        return metadata(artifact, version).getBytes(UTF_8);
      }
    }
    throw PageFile.missing();
  }

  private static byte[] resource(String path) throws IOException {
    try (var in = MavenRepository.class.getResourceAsStream("libraries/maven/" + path)) {
      if (in == null) {
        throw PageFile.missing();
      }
      return in.readAllBytes();
    }
  }

  private static String metadata(String artifact, String version) {
    return """
    <metadata>
      <groupId>dev.queencell</groupId>
      <artifactId>%1$s</artifactId>
      <versioning>
        <release>%2$s</release>
        <versions>
          <version>%2$s</version>
        </versions>
      </versioning>
    </metadata>
    """
        .formatted(artifact, version);
  }

  /** Maven's default checksum. It only detects a damaged download. */
  private static String sha1(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1", e);
    }
  }
}
