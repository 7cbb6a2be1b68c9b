package dev.queencell.cell.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.cell.api.Api;
import dev.queencell.platform.TextFile;
import dev.queencell.platform.TextTable;
import dev.queencell.platform.token.Pem;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Entry point of {@code tools/queue.sh}: reads the command line, chooses the server and its
 * credentials, and turns failures into short error messages. Exit status 2 is a wrong command line,
 * and 1 a refusal or a failure.
 */
public final class QueueMain {
  private static final Duration CALL_DEADLINE = Duration.ofSeconds(60);
  private static final int KEY_BYTES_MAX = 8192;

  /** The authorities that this machine trusts, which a JDK's own list may lack. */
  private static final List<String> SYSTEM_AUTHORITIES =
      List.of("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt");

  private QueueMain() {}

  public static void main(String[] args) throws InterruptedException {
    Locale.setDefault(Locale.ROOT);
    Api.allowHostHeader();
    System.exit(run(writer(FileDescriptor.out), writer(FileDescriptor.err), args));
  }

  private static PrintWriter writer(FileDescriptor descriptor) {
    return new PrintWriter(new FileOutputStream(descriptor), true, UTF_8);
  }

  /** Runs one command, and returns the exit status. */
  public static int run(PrintWriter out, PrintWriter err, String... args)
      throws InterruptedException {
    try {
      var options = parse(args);
      if (!options.checksOnly) {
        try (var api = connect(options)) {
          new QueueCommands(options, api, out, err).run();
        }
      }
      return ExitCode.OK;
    } catch (ParameterException | QueueOptions.WrongUse e) {
      err.printf("queue.sh: %s%n  look further: tools/queue.sh -h%n", e.getMessage());
      return ExitCode.USAGE;
    } catch (IllegalStateException | IllegalArgumentException e) {
      err.printf("queue.sh: %s%n", TextTable.printable(e.getMessage()));
      return ExitCode.SOFTWARE;
    }
  }

  /** Names and search texts are the users' own: they may begin with {@code @} or with dashes. */
  private static QueueOptions parse(String... args) {
    var options = new QueueOptions();
    var parsed =
        new CommandLine(options)
            .setExpandAtFiles(false)
            .setAllowOptionsAsOptionParameters(true)
            .setOverwrittenOptionsAllowed(true)
            .parseArgs(args);
    options.check(parsed.matchedOptions().stream().map(OptionSpec::longestName).toList());
    return options;
  }

  private static Api connect(QueueOptions options) {
    var headers = new HashMap<String, String>();
    if (!options.cluster.isEmpty()) {
      headers.put("Host", options.cluster + ".localhost");
    }
    if (!options.tenant.isEmpty()) {
      headers.put("x-queen-tenant", options.tenant);
    }
    if (options.keyFile != null) {
      var key = readKey(options.keyFile);
      // An open broker would ignore the key, and act on another tenant's queues.
      QueueOptions.refuseIf(
          key.startsWith("qk_") && options.cluster.isEmpty() && options.url.isEmpty(),
          "a cluster's API key needs --cluster");
      headers.put("Authorization", "Bearer " + key);
    } else if (options.brokerTokenFile != null && options.url.isEmpty()) {
      headers.put("Authorization", "Bearer " + readKey(options.brokerTokenFile));
    }
    var ofHome = options.cluster.isEmpty() ? options.brokerUrl : options.proxyUrl;
    var url = options.url.isEmpty() ? ofHome : options.url.replaceFirst("/$", "");
    var trusted = url.startsWith("https:") ? trusted(options.caFile) : List.<X509Certificate>of();
    return new Api(url, headers, CALL_DEADLINE.multipliedBy(options.patience), trusted);
  }

  private static String readKey(Path file) {
    try (var in = Files.newInputStream(file)) {
      var key = TextFile.decode(in.readNBytes(KEY_BYTES_MAX)).replaceFirst("[\\r\\n]+\\z", "");
      if (!key.matches("\\p{Graph}+")) {
        throw new IllegalStateException(file + " must hold one API key and nothing else");
      }
      return key;
    } catch (IOException e) {
      throw new IllegalStateException("can't read " + file, e);
    }
  }

  private static List<X509Certificate> trusted(Path caFile) {
    var ofSystem = SYSTEM_AUTHORITIES.stream().map(Path::of).filter(Files::isReadable);
    var file = Stream.concat(Optional.ofNullable(caFile).stream(), ofSystem).findFirst();
    if (file.isEmpty()) {
      return List.of();
    }
    try {
      return Pem.read(file.get()).certificates();
    } catch (IOException | CertificateException e) {
      if (caFile == null) {
        return List.of();
      }
      throw new IllegalStateException("can't read a certificate in " + caFile, e);
    }
  }
}
