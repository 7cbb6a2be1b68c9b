package dev.queencell.state;

import dev.queencell.platform.Settings;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.state.control.Links;
import dev.queencell.state.control.SqsPairs;
import dev.queencell.state.features.mail.Smtp;
import dev.queencell.state.features.watch.CellHistory;
import dev.queencell.state.http.StateApi;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.usage.RollUp;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The settings of the tenant-state service, validated before the first socket opens.
 *
 * @param access the listen address and the two API tokens, neither of which has a default
 * @param database the address of the tenant-state database
 * @param usage settings for usage roll-ups and quota warnings
 * @param sessions settings for sign-in sessions
 * @param sqsPairs derives the SQS credentials of API keys
 * @param smtp the server that sends mail, if any
 * @param links how invitation and password reset links are delivered
 * @param incidentSeconds how long a consumer group must have stalled before its tenant is notified;
 *     0 for never
 * @param history the sources of the metrics that are sampled for the console
 * @param home the installation's home directory, or null
 * @param rehearsalBrokerUrl in a rehearsal, the one broker that may be called; else null
 */
record StateConfig(
    StateApi.Access access,
    DatabaseAddress database,
    Usage usage,
    Sessions.Rules sessions,
    SqsPairs sqsPairs,
    Optional<Smtp> smtp,
    Links links,
    int incidentSeconds,
    CellHistory.Sources history,
    Path home,
    String rehearsalBrokerUrl) {
  /**
   * Settings for usage roll-ups and quota warnings.
   *
   * @param rollUpMs how often per-minute usage is rolled up and monthly quotas are checked
   * @param keepDays how long per-minute usage is kept
   * @param warnPercent the share of a monthly quota at which a tenant is warned
   */
  record Usage(long rollUpMs, int keepDays, int warnPercent) {}

  private static final int PORT_MAX = 65_535;
  private static final int TOKEN_CHARS_MIN = 16;
  private static final long ROLL_UP_MS_MIN = 1_000;
  private static final long ROLL_UP_MS_MAX = 86_400_000;
  private static final int KEEP_DAYS_MAX = 3650;
  private static final int INCIDENT_SECONDS_MAX = 86_400;
  private static final long SAMPLE_MS_MIN = 100;
  private static final long SAMPLE_MS_MAX = 3_600_000;

  /**
   * Reads the environment.
   *
   * @throws IllegalStateException naming every problem
   */
  static StateConfig read(Settings settings) {
    var host = settings.text("QUEENCELL_STATE_BIND_ADDR", "127.0.0.1");
    int port = settings.integer("QUEENCELL_STATE_PORT", 6720, 0, PORT_MAX);
    var adminToken = token(settings, "QUEENCELL_ADMIN_TOKEN");
    var edgeToken = token(settings, "QUEENCELL_EDGE_TOKEN");
    if (!adminToken.isEmpty() && adminToken.equals(edgeToken)) {
      settings.problem("QUEENCELL_ADMIN_TOKEN and QUEENCELL_EDGE_TOKEN are the same secret");
    }
    var database = DatabaseAddress.read(settings, "PXDB", 5465, "queencell_state");
    var usage =
        new Usage(
            settings.number("QUEEN_PROXY_ROLLUP_MS", 3_600_000, ROLL_UP_MS_MIN, ROLL_UP_MS_MAX),
            settings.integer(
                "QUEEN_PROXY_USAGE_KEEP_DAYS",
                RollUp.KEEP_DAYS_MIN,
                RollUp.KEEP_DAYS_MIN,
                KEEP_DAYS_MAX),
            settings.integer("QUEEN_PROXY_QUOTA_WARN_PERCENT", 80, 1, 100));
    var cookieDomain = Optional.ofNullable(settings.text("QUEEN_PROXY_COOKIE_DOMAIN", null));
    var sessions = SessionSettings.read(settings);
    var sqsSecret = settings.secret("QUEENCELL_SQS_SECRET");
    if (sqsSecret != null) {
      checkLength(settings, "QUEENCELL_SQS_SECRET", sqsSecret);
    }
    var history =
        new CellHistory.Sources(
            settings.text("QUEENCELL_STATE_CELL", null),
            settings.text("QUEENCELL_STATE_CGROUP", null),
            settings.integer("QUEENCELL_PROXY_ADMIN_PORT", 0, 0, PORT_MAX),
            settings.number("QUEENCELL_STATE_SAMPLE_MS", 10_000, SAMPLE_MS_MIN, SAMPLE_MS_MAX));
    var home = settings.text("QUEENCELL_HOME", null);
    var smtp = Smtp.read(settings);
    var address = linkAddress(settings, smtp.isPresent());
    int incidentSeconds =
        settings.integer("QUEENCELL_INCIDENT_AFTER_S", 300, 0, INCIDENT_SECONDS_MAX);
    var rehearsalBrokerUrl = rehearsalBrokerUrl(settings);
    settings.conclude();
    return new StateConfig(
        new StateApi.Access(host, port, adminToken, edgeToken, cookieDomain),
        database,
        usage,
        sessions,
        new SqsPairs(sqsSecret),
        smtp,
        new Links(address, smtp.isPresent()),
        incidentSeconds,
        history,
        home == null ? null : Path.of(home),
        rehearsalBrokerUrl);
  }

  boolean isRehearsal() {
    return rehearsalBrokerUrl != null;
  }

  private static String rehearsalBrokerUrl(Settings settings) {
    var url = settings.text("QUEENCELL_BROKER_URL", null);
    if (!settings.isRehearsal()) {
      return null;
    }
    if (url == null) {
      settings.problem("QUEENCELL_REHEARSAL needs QUEENCELL_BROKER_URL, the URL of its own broker");
    }
    return url;
  }

  /**
   * Links are built from the settings alone, because the sender controls a request's Host header.
   */
  private static String linkAddress(Settings settings, boolean mails) {
    var address = settings.text("QUEEN_PROXY_PUBLIC_URL", settings.text("QUEENCELL_PROXY_URL", ""));
    if (mails && !address.matches("https?://[^\\s?#]+")) {
      settings.problem("mail needs QUEEN_PROXY_PUBLIC_URL, such as https://queues.example.com");
    }
    return address.replaceFirst("/+$", "");
  }

  private static String token(Settings settings, String name) {
    var token = settings.secret(name);
    if (token == null) {
      settings.problem(
          "%s is not set; it takes a secret of at least %d characters (or %s_FILE a file with it)"
              .formatted(name, TOKEN_CHARS_MIN, name));
      return "";
    }
    checkLength(settings, name, token);
    return token;
  }

  private static void checkLength(Settings settings, String name, String secret) {
    if (secret.length() < TOKEN_CHARS_MIN) {
      settings.problem("%s is shorter than %d characters".formatted(name, TOKEN_CHARS_MIN));
    }
  }
}
