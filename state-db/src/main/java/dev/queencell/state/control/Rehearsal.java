package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;

/**
 * Keeps a restored installation away from production until it takes over. Its tenant state has the
 * addresses and secrets of production's brokers, so a cell (installation) with any broker but the
 * rehearsal's own is <i>out of reach</i>: {@link Cells#toCall} refuses it, proxies get no address
 * of it, and no purge, move or new cluster is given to it. Changes of its clusters are refused too,
 * since they would take effect after a take-over.
 *
 * <p>The mode is stored, so that statements can leave those cells out, and a start sees its end.
 */
public final class Rehearsal {
  private Rehearsal() {}

  /**
   * Begins or ends a rehearsal, before the service does anything else. Its end is a take-over, so
   * it brings a {@link Postponement}.
   *
   * @param brokerUrl of the rehearsal's own broker; null in production
   * @return whether a rehearsal has ended
   */
  public static boolean enter(TransactionRunner transactions, String brokerUrl) {
    var stored = transactions.read(tx -> tx.one("rehearsal/broker_url", String.class)).orElse(null);
    if (!Objects.equals(stored, brokerUrl)) {
      transactions.change(tx -> {
        tx.change("rehearsal/set_broker_url", brokerUrl);
        dropMail(tx);
        if (brokerUrl == null) {
          Postponement.ofAll(tx);
        }
        tx.everythingChanged();
      });
    }
    return stored != null && brokerUrl == null;
  }

  /** Drops every mail that waits. Notices stay for the operator. */
  public static void dropMail(Tx tx) throws SQLException {
    var _ = tx.number("mail/give_up", 0);
  }

  /**
   * Refuses what concerns a cell that is out of reach.
   *
   * @throws HttpProblem 409 {@code rehearsal}
   */
  public static void requireInReach(Tx tx, String cell) throws SQLException {
    if (tx.holds("rehearsal/is_out_of_reach", cell)) {
      throw refusal(cell);
    }
  }

  /** The same for the cells of all clusters of a tenant. */
  public static void requireTenantInReach(Tx tx, UUID tenantId) throws SQLException {
    var cell = tx.one("rehearsal/out_of_reach_of_tenant", String.class, tenantId);
    if (cell.isPresent()) {
      throw refusal(cell.get());
    }
  }

  public static HttpProblem refusal(String cell) {
    return new HttpProblem(
        409, "this is a rehearsal, which leaves cell %s alone".formatted(cell), "rehearsal");
  }
}
