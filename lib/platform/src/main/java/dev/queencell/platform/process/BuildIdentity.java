package dev.queencell.platform.process;

import dev.queencell.platform.Resources;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Properties;

/**
 * The exact build of the running process, so that a measurement can be traced to its code.
 *
 * @param version the Maven version
 * @param commit the git commit it was built from, with {@code -dirty} for uncommitted changes
 * @param jarSha256 the hash of the jar that holds the classes, computed on first use
 * @param jvm the Java runtime's version
 * @param jvmFlags the flags that the JVM was started with
 */
public record BuildIdentity(
    String version, String commit, OwnJar jarSha256, String jvm, List<String> jvmFlags) {

  /** Reads the identity of the running process. */
  public static BuildIdentity read() {
    var properties = new Properties();
    try {
      properties.load(new StringReader(Resources.text("/dev/queencell/build.properties")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var commit = properties.getProperty("commit", "");
    return new BuildIdentity(
        properties.getProperty("version", "unknown"),
        (commit.matches("\\p{XDigit}+") ? commit : "unknown")
            + ("true".equals(properties.getProperty("dirty")) ? "-dirty" : ""),
        OwnJar.open(),
        Runtime.version().toString(),
        ManagementFactory.getRuntimeMXBean().getInputArguments());
  }
}
