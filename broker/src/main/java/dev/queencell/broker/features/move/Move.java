package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;
import static dev.queencell.broker.features.move.MovedTable.refusal;

import dev.queencell.broker.features.move.CopyHead.Mark;
import dev.queencell.broker.features.move.CopyHead.Part;
import dev.queencell.broker.share.WorkPace;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.StoredPayloads;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.MoveCalls;
import dev.queencell.broker.writer.calls.RetentionCalls;
import dev.queencell.platform.sql.Commits;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.sql.WalArchive;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Executes this broker's steps of moving a tenant between cells (installations with separate
 * databases), as the source or as the target. An instance serves one step's request, on its own
 * database session, which ends if another broker takes over. The tenant's stored state is:
 *
 * <pre>
 * at the source   here, leaving, then gone (or here again)
 * at the target   expected, arrived, then here (or gone)
 * </pre>
 *
 * Every step can be retried; a repeated transfer of rows is refused, or ignored if it has only the
 * statistics history. A late step of an older or rolled-back move changes nothing. The caller
 * serialises the steps that change a tenant.
 */
final class Move implements AutoCloseable {
  private static final String HERE = "here";
  private static final String LEAVING = "leaving";
  private static final String GONE = "gone";
  private static final String EXPECTED = "expected";
  private static final String ARRIVED = "arrived";

  /** One statement copies a whole table, in the longest time that a move may take. */
  private static final int STATEMENT_MS_MAX = 10 * 3_600_000;

  /** A tenant keeps its stored times if the broker times of both cells differ by no more. */
  static final long UNSHIFTED_MICROS_MAX = 10_000_000;

  /** How long the tenant's pause may wait for this cell's broker time. */
  private static final long CLOCK_WAIT_MICROS_MAX = 20_000_000;

  private static final Duration ARCHIVE_WAIT = Duration.ofSeconds(20);

  private record Last(long move, String state) {}

  /**
   * The result of importing one copy of a moving tenant: the rows stored, by table.
   *
   * @param next where the next copy resumes; null unless this one was made ahead of the tenant's
   *     pause
   */
  record Stored(Map<String, Long> rows, Mark next) {}

  private final Term term;
  private final MovePace pace;
  private final Consumer<UUID> onMoved;
  private final MoveCalls writer;
  private final UUID tenant;
  private final long id;
  private final Connection session;
  private final Tx tx;
  private final Last last;
  private final StoredRows storedRows;

  Move(Term term, WorkPace pace, Consumer<UUID> onMoved, UUID tenant, long id) throws SQLException {
    this.term = term;
    this.pace = new MovePace(pace, id);
    this.onMoved = onMoved;
    this.writer = new MoveCalls(term);
    this.tenant = tenant;
    this.id = id;
    this.session = term.openFenced("move");
    this.tx = new Tx(session, SQL);
    this.storedRows = new StoredRows(session, this.pace);
    try {
      tx.change("moves/name_tenant", tenant.toString());
      this.last = tx.one("moves/state", Last.class, tenant).orElse(new Last(0, HERE));
    } catch (SQLException e) {
      session.close();
      throw e;
    }
  }

  /** A description of the tables that move, which is equal in compatible cells. */
  String layout() throws SQLException {
    return MovedTable.in(Part.WHOLE, session).stream()
        .map(MovedTable::toString)
        .collect(Collectors.joining("", "format " + TenantCopy.FORMAT, ""));
  }

  /**
   * Proofs of the encryption keys that the target needs: the general keys, and the queue keys if
   * this tenant uses them. Stored data is searched only before the tenant is locked, so that the
   * search does not prolong its pause.
   *
   * @param sinceMicros older segments have been searched before
   */
  List<byte[]> keyProofs(PayloadCipher cipher, long sinceMicros) throws SQLException {
    var queueKeys = cipher.queueKeys();
    boolean used =
        queueKeys.loaded()
            && ((!cipher.hasGeneralKey() && tx.holds("keys/has_encrypted_queue", tenant))
                || (!is(LEAVING) && hasSealed(queueKeys, sinceMicros)));
    return (used ? cipher : cipher.generalKeys()).keyProofs();
  }

  /**
   * Whether one of these keys decrypts any of the tenant's data. Options don't show that: a message
   * stays encrypted when its queue's encryption is turned off, or it moves to another queue.
   */
  private boolean hasSealed(PayloadCipher keys, long sinceMicros) throws SQLException {
    allowTime();
    tx.change("moves/name_span", sinceMicros, Long.MAX_VALUE);
    var inPage = SQL.named("keys/stored_in_page").formatted(SQL.named("tables/new_segments"));
    Predicate<Slice> opens =
        payload -> {
          pace.throttle();
          return keys.opens(payload);
        };
    boolean found =
        StoredPayloads.first(session, SQL.named("keys/stored"), opens, _ -> true).isPresent();
    for (var pages = new PartitionPages(session); !found && pages.next(); pace.throttle()) {
      found = StoredPayloads.first(session, inPage, opens, _ -> true).isPresent();
    }
    return found;
  }

  /** The number of the tenant's last move in this cell, or 0. */
  long lastId() {
    return last.move();
  }

  boolean holdsData() throws SQLException {
    return storedRows.exist();
  }

  void expect() throws SQLException {
    require(last.move() < id || is(EXPECTED));
    if (holdsData()) {
      throw refusal("its database holds data of the cluster already");
    }
    become(EXPECTED);
  }

  void shut() throws SQLException {
    require(isUntouched() || is(LEAVING));
    become(LEAVING);
  }

  /** The history is sent in any state: the target decides whether it still needs it. */
  void export(Part part, Mark after, OutputStream out) throws SQLException, IOException {
    require(part == Part.HISTORY || (part == Part.AHEAD ? isUntouched() : is(LEAVING)));
    allowTime();
    new TenantCopy(writer, session, part, pace::throttle).write(after, out);
  }

  /** Stores a part. The writer sees it once the tenant is admitted. */
  Stored store(InputStream stream) throws SQLException, IOException, InterruptedException {
    var in = new DataInputStream(new BufferedInputStream(stream, TenantCopy.BUFFER_BYTES));
    var head = CopyHead.read(in);
    if (head.part() == Part.HISTORY) {
      return new Stored(storeHistory(head, in), null);
    }
    require(is(EXPECTED));
    if (!head.continuesIn(term.epoch)) {
      throw refusal("a broker has restarted or lost its database during the copy");
    }
    long shift = shiftMicros(head);
    if (head.part().pauses()) {
      awaitClock(head.clockMicros() + shift);
    }
    var rows = read(head, in, shift, this::throttleUnlessFull);
    if (head.part() == Part.AHEAD) {
      commit();
      return new Stored(rows, new Mark(head.epoch(), term.epoch, head.untilMicros()));
    }
    require(tx.change("moves/arrive", head.part() == Part.REST, tenant, id) == 1);
    commit();
    return new Stored(rows, null);
  }

  /** The offset from the source's broker time to this cell's; the same for all parts of a move. */
  private long shiftMicros(CopyHead head) throws SQLException {
    long apart = term.nowMicros() - head.clockMicros();
    return tx.number("moves/shift", Math.abs(apart) > UNSHIFTED_MICROS_MAX ? apart : 0, tenant);
  }

  /** Waits until the writer's timestamps are later than all those of the source. */
  private void awaitClock(long sourceMicros) throws InterruptedException {
    long aheadMicros = sourceMicros - term.nowMicros();
    if (aheadMicros > CLOCK_WAIT_MICROS_MAX) {
      throw refusal("its clock has fallen behind the source's");
    }
    TimeUnit.MICROSECONDS.sleep(aheadMicros + 1);
  }

  private Map<String, Long> storeHistory(CopyHead head, DataInputStream in)
      throws SQLException, IOException {
    if (!tx.holds("moves/awaits_history", tenant, id)) {
      in.transferTo(OutputStream.nullOutputStream());
      return Map.of();
    }
    var rows = read(head, in, shiftMicros(head), pace::throttle);
    require(tx.change("moves/history_arrived", tenant, id) == 1);
    commit();
    return rows;
  }

  private void throttleUnlessFull(long storedBytes) {
    requireDisk();
    pace.throttle(storedBytes);
  }

  void requireDisk() {
    if (term.isDiskShort()) {
      throw refusal("its disk is nearly full");
    }
  }

  private void commit() throws SQLException {
    session.clearWarnings();
    session.commit();
    Commits.requireConfirmed(session.getWarnings());
  }

  /**
   * Starts serving the tenant; false when a failover or a restore has lost the copy.
   *
   * @param isRestored the copy is of a backup, so its targets are stopped: they have had its jobs
   */
  boolean admit(boolean isRestored) throws SQLException {
    if (is(ARRIVED)) {
      writer.unload(tenant);
      if (isRestored) {
        tx.change("moves/stop_targets", term.nowMicros(), tenant);
      }
      refresh();
    }
    boolean stored = is(ARRIVED) || is(HERE);
    if (stored) {
      become(HERE);
    }
    return stored || last.move() > id;
  }

  /** Fails unless the database's WAL archive, if it has one, gets the move's present state. */
  void archive() throws SQLException {
    require(last.move() >= id);
    var lack = WalArchive.flush(session, ARCHIVE_WAIT);
    if (lack.isPresent()) {
      throw refusal(lack.get());
    }
  }

  /** The source has the state "expected" where both cells are one database. */
  void reopen() throws SQLException {
    if (isUntouched() || is(LEAVING) || is(EXPECTED) || is(HERE)) {
      become(HERE);
    }
  }

  /** Deletes the tenant at the source. */
  void release() throws SQLException {
    if (is(LEAVING) || is(GONE)) {
      delete();
    }
  }

  /** Deletes the copy at the target. */
  void discard() throws SQLException {
    if (is(EXPECTED) || is(ARRIVED) || is(GONE)) {
      delete();
    }
  }

  /** Unloads the tenant first, so that the writer changes no row that is being deleted. */
  private void delete() throws SQLException {
    become(GONE);
    writer.discard(tenant);
    do {
      storedRows.delete(_ -> true, () -> false);
      writer.deleteQueues(tenant);
      refresh();
    } while (storedRows.exist());
    storedRows.leaveRestToRetention(term);
  }

  /** Makes the writer and the broker's other components reread the tenant's rows. */
  private void refresh() throws SQLException {
    writer.refresh(tenant, session);
    onMoved.accept(tenant);
  }

  private Map<String, Long> read(
      CopyHead head, DataInputStream in, long shift, LongConsumer throttle)
      throws SQLException, IOException {
    allowTime();
    return new TenantImport(writer, session, head, in, id, shift, throttle).read();
  }

  private void allowTime() throws SQLException {
    session.setNetworkTimeout(Runnable::run, STATEMENT_MS_MAX);
    tx.change("moves/allow_time", Integer.toString(STATEMENT_MS_MAX));
  }

  private void become(String state) throws SQLException {
    tx.change("moves/set_state", tenant, id, state);
    if (last.state().equals(EXPECTED) || last.state().equals(ARRIVED)) {
      new RetentionCalls(term).orphanedRowsRemain();
    }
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
