package dev.queencell.broker;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.store.StoredPayloads;
import dev.queencell.platform.Settings;
import dev.queencell.platform.process.LogBound;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;

/**
 * Examines a database before a broker serves it, after a restore or with another key. A broker
 * would make a missing schema anew, and would hand out payloads that it can't open as envelopes.
 * The backup may be of any release, so only tables that all releases have are read. Changes
 * nothing.
 */
public final class RestoreCheck {
  private static final Statements SQL = Statements.beside(RestoreCheck.class);

  /** Where an envelope is taken for the broker's. Clients may push envelopes of their own. */
  enum Sealed {
    /** Nowhere: the operator accepts that a key is lost. */
    IGNORED,
    /** In queues with encryption, and in entries. */
    USUAL,
    /** Also in queues whose encryption is off, since it may have been on. */
    ANYWHERE
  }

  /** A finding that the scripts tell from other failures by the exit status. */
  private static final class Unfit extends IllegalStateException {
    private static final long serialVersionUID = 1;
    private static final int LACKS_KEY = 3;
    private static final int LACKS_SCHEMA = 4;

    private final int status;

    Unfit(int status, String why) {
      super(why);
      this.status = status;
    }
  }

  private RestoreCheck() {}

  /** Prints what the database holds, or why it must not be served. Takes a {@link Sealed}. */
  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) {
    try {
      var settings = new Settings(System.getenv());
      LogBound.keep(settings);
      var engine = BrokerConfig.read(settings).engine();
      var sealed = Sealed.valueOf(arguments[0].toUpperCase(Locale.ROOT));
      try (var session = engine.database().open("restore-check", Primary.NO_TIMEOUT)) {
        System.out.println(check(session, engine.cipher(), sealed));
      }
    } catch (IllegalStateException | SQLException e) {
      System.err.println(e.getMessage());
      System.exit(e instanceof Unfit unfit ? unfit.status : 1);
    }
  }

  private static String check(Connection session, PayloadCipher cipher, Sealed sealed)
      throws SQLException {

    var tx = new Tx(session, SQL);
    if (!tx.holds("restore/has_table", "queen.flyway_schema_history")
        || !tx.holds("restore/has_rows")) {
      throw new Unfit(
          Unfit.LACKS_SCHEMA,
          "the backup of pg has no messages: the schema queen or its rows are missing");
    }
    if (sealed != Sealed.IGNORED) {
      var queues = sealed == Sealed.ANYWHERE;
      requireKeys(session, cipher, SQL.named("restore/segments").formatted(queues));
      requireKeys(session, cipher, SQL.named("restore/dead_letters").formatted(queues));
      if (tx.holds("restore/has_table", "queen.open_messages")) {
        requireKeys(session, cipher, SQL.named("restore/stragglers").formatted(queues));
      }
      if (tx.holds("restore/has_table", "queen.entries")) {
        requireKeys(session, cipher, SQL.named("restore/entries"));
      }
    }
    return "%d queues, %d stored messages, %d dead letters"
        .formatted(
            tx.number("restore/queue_count"),
            tx.number("restore/message_count"),
            tx.number("restore/letter_count"));
  }

  /** The query names the place of each payload in words. */
  private static void requireKeys(Connection session, PayloadCipher cipher, String query)
      throws SQLException {
    var place =
        StoredPayloads.first(session, query, cipher::lacksKeyOf, row -> row.getString("place"));
    if (place.isPresent()) {
      throw new Unfit(
          Unfit.LACKS_KEY, place.get() + " has payloads that no configured key decrypts");
    }
  }
}
