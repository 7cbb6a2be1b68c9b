package dev.queencell.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.Resources;
import dev.queencell.platform.token.Sha256;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * Packs the Python wheel and the npm tarball of the client libraries from their sources in the jar,
 * so that the build needs neither Python nor Node. Equal sources give equal bytes, as lock files
 * require. {@code libraries.bats} compares both packages with those that pip and npm build.
 */
final class LibraryPackages {
  private static final String PYTHON_FILES =
      """
      __init__.py _ack_sender.py _acks.py _calls.py _client.py _connections.py _errors.py
      _greenlets.py _handler_calls.py _handlers.py _hedging.py _io_loop.py _job_buffer.py
      _job_state.py _lane.py _lease.py _messages.py _options.py _overdue.py _payloads.py _pool.py
      _producer.py _push_queue.py _receiver.py _responses.py _rules.py _runner.py _signals.py
      _suspect_slot.py _targets.py _threads.py _time_limits.py _timers.py _transport.py _turns.py
      _worker.py py.typed testing.py
      """;
  private static final String NPM_FILES =
      """
      LICENSE package.json src/ack-sender.js src/acks.js src/api.d.cts src/api.d.ts src/client.js
      src/errors.js src/failures.js src/handlers.js src/hedging.js src/http-fetch.js
      src/http-node.js src/index-node.js src/index.cjs src/index.js src/job-buffer.js
      src/job-state.js src/lease.js src/messages.js src/producer.js src/push-queue.js
      src/receiver.js src/rules.js src/runner.js src/signals.js src/suspect-slot.js src/targets.js
      src/testing.js src/timers.js src/transport.js src/turns.js src/work-options.js src/worker.js
      """;
  private static final LocalDateTime FILE_TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

  private static final String PYPROJECT = source("python/pyproject.toml");
  private static final String NAME = project("name");

  static final String VERSION = project("version");
  static final String WHEEL = wheelName(VERSION);
  static final String TARBALL = tarballName(VERSION);

  private LibraryPackages() {}

  static String wheelName(String version) {
    return NAME + "-" + version + "-py3-none-any.whl";
  }

  static String tarballName(String version) {
    return NAME + "-" + version + ".tgz";
  }

  /** The binary distribution format of PEP 427. */
  static byte[] wheel() throws IOException {
    var files = sources("python/queencell/", PYTHON_FILES, "queencell/");
    var info = NAME + "-" + VERSION + ".dist-info/";
    files.put(info + "licenses/LICENSE", source("python/LICENSE"));
    files.put(info + "METADATA", metadata());
    files.put(
        info + "WHEEL",
        "Wheel-Version: 1.0\nGenerator: queencell\nRoot-Is-Purelib: true\nTag: py3-none-any\n");
    var record = new StringBuilder();
    files.forEach((path, text) -> {
      var bytes = text.getBytes(UTF_8);
      var hash = Base64.getUrlEncoder().withoutPadding().encodeToString(Sha256.of(bytes));
      record.append(path + ",sha256=" + hash + "," + bytes.length + "\n");
    });
    files.put(info + "RECORD", record + info + "RECORD,,\n");

    var packed = new ByteArrayOutputStream();
    try (var zip = new ZipOutputStream(packed)) {
      for (var file : files.entrySet()) {
        var entry = new ZipEntry(file.getKey());
        entry.setTimeLocal(FILE_TIME);
        zip.putNextEntry(entry);
        zip.write(file.getValue().getBytes(UTF_8));
      }
    }
    return packed.toByteArray();
  }

  private static String metadata() {
    return """
    Metadata-Version: 2.5
    Name: %s
    Version: %s
    Summary: %s
    Requires-Python: %s
    License-Expression: %s
    License-File: LICENSE
    Requires-Dist: %s
    Import-Name: %1$s
    """
        .formatted(
            project("name"),
            project("version"),
            project("description"),
            project("requires-python"),
            project("license"),
            project("dependencies").replace("\", \"", "\nRequires-Dist: "));
  }

  static byte[] tarball() throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var tar = new TarArchiveOutputStream(new GZIPOutputStream(packed))) {
      for (var file : sources("typescript/", NPM_FILES, "package/").entrySet()) {
        var bytes = file.getValue().getBytes(UTF_8);
        var entry = new TarArchiveEntry(file.getKey());
        entry.setSize(bytes.length);
        entry.setModTime(FILE_TIME.toInstant(ZoneOffset.UTC).toEpochMilli());
        tar.putArchiveEntry(entry);
        tar.write(bytes);
        tar.closeArchiveEntry();
      }
    }
    return packed.toByteArray();
  }

  /** The text between the outer quotes of a string or a one-line list in {@code pyproject.toml}. */
  private static String project(String key) {
    var line = Pattern.compile("(?m)^" + key + " = \\[?\"(.*)\"]?$").matcher(PYPROJECT);
    if (!line.find()) {
      throw new IllegalStateException("pyproject.toml has no string for " + key);
    }
    return line.group(1);
  }

  private static Map<String, String> sources(String folder, String names, String packedFolder) {
    var files = new LinkedHashMap<String, String>();
    Stream.of(names.split("\\s+"))
        .forEach(name -> files.put(packedFolder + name, source(folder + name)));
    return files;
  }

  private static String source(String path) {
    return Resources.text("/dev/queencell/console/libraries/" + path);
  }
}
