package dev.queencell.platform.sql;

import dev.queencell.platform.Settings;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * The connection settings of a PostgreSQL database: its candidate hosts, TLS options and
 * credentials.
 *
 * @param jdbcUrl with all hosts and the TLS parameters, without a secret
 * @param password null for none
 * @param identityFile stores the server's system identifier and timeline across restarts; null for
 *     none
 */
public record DatabaseAddress(String jdbcUrl, String user, String password, Path identityFile) {
  private static final String SCHEME = "jdbc:postgresql://";
  private static final int HOSTS_MAX = 16;
  private static final int PORT_MAX = 65_535;
  private static final Pattern HOST =
      Pattern.compile("([\\w.-]+|\\[[\\p{XDigit}:.]+(?:%[\\w.-]+)?])(?::([1-9]\\d{0,4}))?");

  public DatabaseAddress(String jdbcUrl, String user, String password) {
    this(jdbcUrl, user, password, null);
  }

  /**
   * Reads the settings that begin with a prefix, such as {@code PG_HOST} for {@code PG}. A value
   * that can't be used becomes a problem of the settings.
   */
  public static DatabaseAddress read(
      Settings settings, String prefix, int usualPort, String usualDatabase) {
    var hosts = readHosts(settings, prefix, usualPort);
    var user = settings.text(prefix + "_USER", "queencell");
    var password = settings.secret(prefix + "_PASSWORD");
    var database = settings.text(prefix + "_DB", usualDatabase);
    var url = SCHEME + hosts + "/" + encoded(database) + readTls(settings, prefix);
    var file = settings.text(prefix + "_IDENTITY_FILE", null);
    return new DatabaseAddress(url, user, password, file == null ? null : Path.of(file));
  }

  private static String readHosts(Settings settings, String prefix, int usualPort) {
    var given = settings.text(prefix + "_HOST", "127.0.0.1");
    int port = settings.integer(prefix + "_PORT", usualPort, 1, PORT_MAX);
    var hosts = new ArrayList<String>();
    for (var entry : given.split(",", -1)) {
      var host = entry.strip();
      boolean bareIpv6 = !host.startsWith("[") && host.indexOf(':') != host.lastIndexOf(':');
      var parts = HOST.matcher(bareIpv6 ? "[" + host + "]" : host);
      boolean wellFormed = parts.matches();
      int own = wellFormed && parts.group(2) != null ? Integer.parseInt(parts.group(2)) : port;
      if (!wellFormed || own > PORT_MAX || hosts.size() == HOSTS_MAX) {
        settings.problem(
            ("%s_HOST can't be used at entry %d; it takes up to %d entries of the form HOST,"
                    + " HOST:PORT or [IPV6]:PORT, separated by commas")
                .formatted(prefix, hosts.size() + 1, HOSTS_MAX));
        break;
      }
      hosts.add(parts.group(1) + ":" + own);
    }
    return String.join(",", hosts);
  }

  private static String readTls(Settings settings, String prefix) {
    var root = settings.text(prefix + "_SSLROOTCERT", null);
    var mode =
        settings.choice(
            prefix + "_SSLMODE",
            root == null ? "prefer" : "verify-full",
            "disable",
            "allow",
            "prefer",
            "require",
            "verify-ca",
            "verify-full");
    var binding =
        settings.choice(prefix + "_CHANNEL_BINDING", "prefer", "disable", "prefer", "require");
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    if (!mode.equals("prefer")) {
      // As in libpq, whose URLs people bring; the driver would ignore the certificate.
      query.add("sslmode=" + (mode.equals("require") && root != null ? "verify-ca" : mode));
    }
    if ("system".equals(root)) {
      query.add("sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory");
    } else if (root != null) {
      try {
        root = TextFile.inUtf8(Path.of(root)).toString();
      } catch (IOException e) {
        settings.problem(
            "%s_SSLROOTCERT is '%s'; it takes a file that this user can read, or the word system"
                .formatted(prefix, root));
      }
      query.add("sslrootcert=" + encoded(root));
    }
    if (!binding.equals("prefer")) {
      query.add("channelBinding=" + binding);
    }
    return query.toString();
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  /** Each host with its port. */
  List<String> hosts() {
    return List.of(jdbcUrl.substring(SCHEME.length(), hostsEnd()).split(",", -1));
  }

  /** The URL that leads to one of the hosts alone. */
  String urlOf(String host) {
    return SCHEME + host + jdbcUrl.substring(hostsEnd());
  }

  private int hostsEnd() {
    return jdbcUrl.indexOf('/', SCHEME.length());
  }

  /** Without the password. */
  @Override
  public String toString() {
    return jdbcUrl;
  }
}
