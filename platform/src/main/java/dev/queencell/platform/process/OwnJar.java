package dev.queencell.platform.process;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.queencell.platform.token.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.HexFormat;

/**
 * The jar that this process runs from. It is opened at once and hashed when somebody asks for the
 * first time: the hash is that of the file that was there at the start, whatever took its place
 * since, and a start does not wait for it (tens of megabytes, without the processor's own
 * instructions where only the quick compiler runs). Safe for any thread.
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
      return of(Path.of(OwnJar.class.getProtectionDomain().getCodeSource().getLocation().toURI()));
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
