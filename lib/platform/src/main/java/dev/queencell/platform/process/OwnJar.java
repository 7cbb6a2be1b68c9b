package dev.queencell.platform.process;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.queencell.platform.token.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.HexFormat;

/**
 * The SHA-256 of the jar that this process runs from. The file is opened at start and hashed on
 * first use. So the hash is that of the original file even if it was replaced since, and the start
 * does not wait for it (tens of megabytes; slow where only the C1 compiler runs, which uses no SHA
 * instructions). Thread-safe.
 */
public final class OwnJar {
  /** Classes that come from a folder. */
  public static final OwnJar NONE = new OwnJar(null);

  private InputStream jar;
  private String sha256 = "";

  private OwnJar(InputStream jar) {
    this.jar = jar;
  }

  static OwnJar open() {
    try {
      // A class has no code source if it comes from an archive that was made in another folder.
      var own = OwnJar.class.getResource("OwnJar.class").openConnection();
      return own instanceof JarURLConnection inJar
          ? of(Path.of(inJar.getJarFileURL().toURI()))
          : NONE;
    } catch (IOException | URISyntaxException e) {
      return NONE;
    }
  }

  static OwnJar of(Path file) throws IOException {
    return Files.isRegularFile(file) ? new OwnJar(Files.newInputStream(file)) : NONE;
  }

  /** Lowercase hex; empty when the classes come from a folder or the file can't be read. */
  @JsonValue
  public synchronized String sha256() {
    if (jar != null) {
      try (var in = new DigestInputStream(jar, Sha256.empty())) {
        in.transferTo(OutputStream.nullOutputStream());
        sha256 = HexFormat.of().formatHex(in.getMessageDigest().digest());
      } catch (IOException e) {
        sha256 = "";
      }
      jar = null;
    }
    return sha256;
  }
}
