package dev.queencell.testsupport;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Builds the JVM arguments that start a service from its jar during {@code tests/all.sh}, with the
 * class data sharing (CDS) archive that {@code tests/scripts/seed-home.sh} has created. An archive
 * halves the CPU time of a service's start.
 */
final class ServiceJars {
  private static final Map<String, String> JAR_OF_MAIN_CLASS =
      Map.of(
          "dev.queencell.broker.BrokerMain", "broker.jar",
          "dev.queencell.proxy.ProxyMain", "proxy.jar",
          "dev.queencell.state.StateMain", "state-db.jar");

  private static final List<String> FLAGS =
      List.of(
          // A cell's services run with these headers, and an archive fits only one kind.
          "-XX:+UseCompactObjectHeaders",
          // A linked archive fits only the module options of its dump.
          "--enable-native-access=ALL-UNNAMED",
          // At its own address an archive is mapped without being rewritten.
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:ArchiveRelocationMode=0",
          "-XX:+UseTransparentHugePages",
          "-Xlog:cds*=off,aot*=off,pagesize=off");

  private ServiceJars() {}

  /** A service's jar where Maven leaves it. */
  static Path built(String mainClass) {
    var name = JAR_OF_MAIN_CLASS.get(mainClass);
    var jar = Path.of("../..", name.replace(".jar", ""), "target", name).toAbsolutePath();
    if (!Files.isReadable(jar)) {
      throw new AssertionError(jar.normalize() + " is missing: mvn -DskipTests package");
    }
    return jar;
  }

  /** The JVM's arguments that run a main class; empty for other programs and other test runs. */
  static Optional<List<String>> arguments(String mainClass) {
    return arguments(mainClass, jar -> List.of("-jar", jar.toString()));
  }

  /** The same for any program whose class path begins with the service's jar. */
  static Optional<List<String>> arguments(String mainClass, Function<Path, List<String>> program) {
    var run = System.getenv("TEST_RUN_FOLDER");
    var name = JAR_OF_MAIN_CLASS.get(mainClass);
    if (run == null || name == null) {
      return Optional.empty();
    }
    var jar = Path.of(run, "jdk", "jars", name);
    if (!Files.isReadable(jar)) {
      return Optional.empty();
    }
    var arguments = new ArrayList<>(FLAGS);
    arguments.add("-Djavax.net.ssl.trustStore=" + Path.of(run, "jdk", "trusted.jks"));
    var archive = Path.of(run, "jdk", "linked", name + "-.jsa");
    if (Files.exists(archive)) {
      arguments.add("-XX:SharedArchiveFile=" + archive);
    }
    arguments.addAll(program.apply(jar));
    return Optional.of(arguments);
  }
}
