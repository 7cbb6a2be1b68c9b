package dev.queencell.broker;

import dev.queencell.broker.storage.StoredPayloads;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Settings;
import dev.queencell.platform.process.LogBound;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;

/**
 * Command that checks a database before a broker serves it, after a restore or a change of
 * encryption keys. Without it, a broker would silently recreate a missing schema, and deliver
 * payloads that it can't decrypt as ciphertext. The backup may be from any release, so the check
 * requires only tables that all releases have. Changes nothing.
 */
public final class RestoreCheck {
  private static final Statements SQL = Statements.beside(RestoreCheck.class);

  /**
   * Which stored payloads the restore check expects the broker's keys to decrypt. It can't expect
   * that of all encrypted-looking ones, since clients may push payloads that they encrypted
   * themselves.
   */
  enum Sealed {
    /** None: the operator accepts that a key is lost. */
    IGNORED,
    /** Those in queues with encryption, in targets and in entries. */
    USUAL,
    /** Also those in queues whose encryption is off, since it may have been on. */
    ANYWHERE
  }

  /**
   * Thrown when a restored database must not be served, for a missing key or schema. Its exit
   * status lets the scripts distinguish that from other failures.
   */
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
      requireKeys(session, cipher, SQL.named("restore/targets"));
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

  /** The query describes the location of each payload, for the error message. */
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
