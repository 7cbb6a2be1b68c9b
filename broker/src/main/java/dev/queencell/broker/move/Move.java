package dev.queencell.broker.move;

import static dev.queencell.broker.move.TenantTable.SQL;
import static dev.queencell.broker.move.TenantTable.refusal;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.store.StoredPayloads;
import dev.queencell.broker.writer.MoveCalls;
import dev.queencell.broker.writer.Term;
import dev.queencell.platform.sql.Commits;
import dev.queencell.platform.sql.Tx;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * One call's view of a tenant's move, on a fenced session of its own. The tenant's state is
 *
 * <pre>
 * at the source   here, leaving, then gone (or here again)
 * at the target   expected, arrived, then here (or gone)
 * </pre>
 *
 * Every step but the copy can be repeated, and a late step of an older or undone move changes
 * nothing. The caller lets one step at a time change a tenant.
 */
final class Move implements AutoCloseable {
  private static final String HERE = "here";
  private static final String LEAVING = "leaving";
  private static final String GONE = "gone";
  private static final String EXPECTED = "expected";
  private static final String ARRIVED = "arrived";

  /** One statement copies a whole table, in the longest time that a move may take. */
  private static final int STATEMENT_MS_MAX = 3_600_000;

  private record Last(long move, String state) {}

  private final Term term;
  private final MoveCalls writer;
  private final UUID tenant;
  private final long id;
  private final Connection session;
  private final Tx tx;
  private final Last last;

  Move(Term term, UUID tenant, long id) throws SQLException {
    this.term = term;
    this.writer = new MoveCalls(term);
    this.tenant = tenant;
    this.id = id;
    this.session = term.openFenced("move");
    this.tx = new Tx(session, SQL);
    try {
      tx.change("moves/name_tenant", tenant.toString());
      this.last = tx.one("moves/state", Last.class, tenant).orElse(new Last(0, HERE));
    } catch (SQLException e) {
      session.close();
      throw e;
    }
  }

  /** The tables that move, as a text that is the same in cells that fit each other. */
  String layout() throws SQLException {
    return TenantTable.all(tx).stream()
        .map(table -> table + table.condition())
        .collect(Collectors.joining());
  }

  /**
   * Proofs of the keys that the target needs: the general keys, and the queue keys if this tenant
   * uses them. Stored data is searched only before the tenant is shut out, so that it waits no
   * longer for that.
   */
  List<byte[]> keyProofs(PayloadCipher cipher) throws SQLException {
    var queueKeys = cipher.queueKeys();
    boolean used =
        queueKeys.loaded()
            && ((!cipher.hasGeneralKey() && tx.holds("keys/has_encrypted_queue", tenant))
                || (!is(LEAVING) && hasSealed(queueKeys)));
    return (used ? cipher : cipher.generalKeys()).keyProofs();
  }

  /**
   * Whether one of these keys opens something of the tenant. Options can't tell: a message stays
   * sealed when its queue's encryption is turned off, and when it moves to another queue.
   */
  private boolean hasSealed(PayloadCipher keys) throws SQLException {
    allowTime();
    return StoredPayloads.first(session, SQL.named("keys/stored"), keys::opens, _ -> true)
        .isPresent();
  }

  void expect() throws SQLException {
    require(last.move() < id || is(EXPECTED));
    if (hasRows()) {
      throw refusal("its database holds data of the cluster already");
    }
    become(EXPECTED);
  }

  void shut() throws SQLException {
    require(isUntouched() || is(LEAVING));
    become(LEAVING);
  }

  void export(OutputStream out) throws SQLException, IOException {
    require(is(LEAVING));
    copy().write(out);
  }

  /** Stores the tenant, and ends the term, so that the next term loads the tenant. */
  Map<String, Long> store(InputStream in) throws SQLException, IOException {
    require(is(EXPECTED));
    var rows = copy().read(in);
    require(tx.change("moves/arrive", tenant, id) == 1);
    try {
      session.clearWarnings();
      session.commit();
      Commits.requireConfirmed(session.getWarnings());
    } finally {
      term.end();
    }
    return rows;
  }

  /** Lets the tenant in; false when the database has lost the copy, by a failover or a restore. */
  boolean admit() throws SQLException {
    boolean stored = is(ARRIVED) || is(HERE);
    if (stored) {
      become(HERE);
    }
    return stored;
  }

  /** The source has the state "expected" where both cells are one database. */
  void reopen() throws SQLException {
    if (isUntouched() || is(LEAVING) || is(EXPECTED) || is(HERE)) {
      become(HERE);
    }
  }

  /** Deletes the tenant at the source; see {@link #delete}. */
  boolean release() throws SQLException {
    return (is(LEAVING) || is(GONE)) && delete();
  }

  /** Deletes the copy at the target; see {@link #delete}. */
  boolean discard() throws SQLException {
    return (is(EXPECTED) || is(ARRIVED) || is(GONE)) && delete();
  }

  /**
   * Deletes the tenant's rows, and ends the term, whose memory still knows some of them.
   *
   * @return false when there was nothing to delete; else the caller asks the next term again
   */
  private boolean delete() throws SQLException {
    become(GONE);
    if (!hasRows()) {
      return false;
    }
    try {
      for (var table : TenantTable.all(tx)) {
        boolean more = table.isDeletedAtOnce();
        while (more) {
          more = tx.onTables(table.name(), table.condition()).change("tables/delete_rows") > 0;
        }
      }
      boolean more = true;
      while (more) {
        more = writer.deleteQueue(tenant);
      }
    } finally {
      term.end();
    }
    return true;
  }

  private TenantCopy copy() throws SQLException {
    allowTime();
    return new TenantCopy(writer, session);
  }

  private void allowTime() throws SQLException {
    session.setNetworkTimeout(Runnable::run, STATEMENT_MS_MAX);
    tx.change("moves/allow_time", Integer.toString(STATEMENT_MS_MAX));
  }

  private boolean hasRows() throws SQLException {
    for (var table : TenantTable.all(tx)) {
      if (table.namesTenant()
          && tx.onTables(table.name(), table.condition()).number("tables/has_rows") > 0) {
        return true;
      }
    }
    return false;
  }

  private void become(String state) throws SQLException {
    tx.change("moves/set_state", tenant, id, state);
    if (state.equals(HERE)) {
      writer.open(tenant);
    } else {
      writer.shut(tenant, state.equals(GONE));
    }
  }

  private boolean isUntouched() {
    return last.move() < id && last.state().equals(HERE);
  }

  private boolean is(String state) {
    return last.move() == id && last.state().equals(state);
  }

  private void require(boolean fits) {
    if (!fits) {
      throw refusal("the cluster is '%s' there since move %d".formatted(last.state(), last.move()));
    }
  }

  @Override
  public void close() throws SQLException {
    session.close();
  }
}
