package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;
import static dev.queencell.broker.features.move.MovedTable.refusal;

import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Routing;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.features.move.CopyHead.Mark;
import dev.queencell.broker.features.move.CopyHead.Part;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.MoveCalls;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.Numbers;
import dev.queencell.platform.sql.Tx;
import io.javalin.http.Context;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The internal HTTP routes through which the control plane (the tenant-state service) runs the
 * steps of a tenant's {@link Move} between installations (cells), and lists the tenants of this
 * cell. Only the broker that owns the database serves them; a standby does not forward them.
 * Thread-safe.
 *
 * @param onMoved is notified when a tenant's rows have arrived or gone, while it is still locked
 * @param busy the tenants that a step is changing
 */
public record MoveRoutes(
    WriterCalls calls,
    Tenancy tenancy,
    PayloadCipher cipher,
    Consumer<UUID> onMoved,
    Set<UUID> busy)
    implements Feature {
  /** What this cell has of a tenant, with the number and the state of its last move here. */
  private record Copy(UUID tenant, long move, String state, boolean hasData) {}

  private static final Logger LOG = LoggerFactory.getLogger(MoveRoutes.class);
  private static final int COPIES_MAX = 10_000;

  public MoveRoutes(
      WriterCalls calls, Tenancy tenancy, PayloadCipher cipher, Consumer<UUID> onMoved) {
    this(calls, tenancy, cipher, onMoved, ConcurrentHashMap.newKeySet());
  }

  /** The deleter of tenants, whose calls are mutually exclusive with the steps of their moves. */
  public TenantDeletion deletion() {
    return new TenantDeletion(calls, onMoved, busy);
  }

  @Override
  public void register(ApiRoutes routes) {
    routes.server().post("/internal/api/moves/{step}", this::handle);
    routes.server().get("/internal/api/moves", this::listCopies);
  }

  private void listCopies(Context ctx) {
    var from = Uuids.parse(String.valueOf(ctx.queryParam("from")));
    var rows = Numbers.parse(String.valueOf(ctx.queryParam("rows")), 1, COPIES_MAX);
    if (from == null || rows.isEmpty()) {
      throw HttpProblem.badRequest(
          "the list takes from (a UUID) and rows (1 to %d)".formatted(COPIES_MAX));
    }
    try (var session = calls.term().openFenced("copies")) {
      var copies = new Tx(session, SQL).list("moves/copies", Copy.class, from, rows.orElseThrow());
      ctx.contentType("application/json")
          .result(Json.bytes(Json.object().putPOJO("copies", copies)));
    } catch (SQLException | EngineUnavailableException e) {
      throw new HttpProblem(503, "can't list the tenants: " + e.getMessage(), "move_failed", 1);
    }
  }

  private void handle(Context ctx) throws InterruptedException {
    var step = ctx.pathParam("step");
    var tenant = Uuids.parse(String.valueOf(ctx.queryParam("tenant")));
    var id = String.valueOf(ctx.queryParam("move"));
    if (tenant == null || tenant.getMostSignificantBits() == 0 || !id.matches("[1-9][0-9]{0,17}")) {
      throw HttpProblem.badRequest("a step takes tenant (a cluster's UUID) and move (a number)");
    }
    if (!tenancy.isEnabled()) {
      throw refusal("the broker runs without tenants (QUEEN_TENANCY_HEADER)");
    }
    // An export or an archive that hangs must not keep its tenant locked.
    boolean changes = !step.equals("export") && !step.equals("archive");
    if (changes && !busy.add(tenant)) {
      throw new HttpProblem(503, "another step for this cluster is in progress", "moving", 1);
    }
    try {
      take(ctx, step, tenant, Long.parseLong(id));
    } catch (SQLException | IOException | EngineUnavailableException e) {
      // Further lines of PostgreSQL's text quote a tenant's row.
      var why = e.toString().lines().findFirst().orElse("");
      LOG.warn("the step {} of move {} failed: {}", step, id, why);
      if (!ctx.res().isCommitted()) {
        throw new HttpProblem(503, why, "move_failed", 1);
      }
      HttpServer.cut(ctx);
    } finally {
      if (changes) {
        busy.remove(tenant);
      }
    }
  }

  private void take(Context ctx, String step, UUID tenant, long id)
      throws SQLException, IOException, InterruptedException {
    var term = calls.term();
    var response = Json.object();
    try (var move = new Move(term, calls.shares().pace, onMoved, tenant, id)) {
      switch (step) {
        case "inspect" ->
            response.put("lastMove", move.lastId()).put("holdsData", move.holdsData());
        case "describe" ->
            response
                .put("layout", move.layout())
                .put("copiesAhead", true)
                .put("clockMicros", new MoveCalls(term).clockMicros())
                .putPOJO("keys", move.keyProofs(cipher, sinceMicros(ctx)));
        case "expect" -> {
          requireFit(Json.readObject(HttpServer.body(ctx, Routing.of(ctx).bodyBytesMax())), move);
          move.expect();
        }
        case "close" -> move.shut();
        case "export" -> {
          var after = Mark.of(ctx.queryParam("after"));
          move.export(Part.of(ctx.queryParam("part")), after, ctx.res().getOutputStream());
          return;
        }
        case "import" -> {
          var stored = move.store(ctx.req().getInputStream());
          stored.rows().forEach(response::put);
          if (stored.next() != null) {
            response.put("after", stored.next().text());
          }
        }
        case "admit" -> response.put("lost", !move.admit(ctx.queryParam("restored") != null));
        case "archive" -> move.archive();
        case "reopen" -> move.reopen();
        case "release" -> move.release();
        case "discard" -> move.discard();
        default -> throw HttpProblem.badRequest("there is no such step of a move");
      }
    }
    // The server sends this response after the handler, when the tenant is free for the next step.
    ctx.contentType("application/json").result(Json.bytes(response));
  }

  private static long sinceMicros(Context ctx) {
    var since = Objects.requireNonNullElse(ctx.queryParam("since"), "0");
    return Numbers.parse(since, 0, Long.MAX_VALUE)
        .orElseThrow(() ->
            HttpProblem.badRequest("since must be the clockMicros from a cluster's description"));
  }

  private void requireFit(ObjectNode source, Move move) throws SQLException {
    move.requireDisk();
    if (!move.layout().equals(source.path("layout").asString(""))) {
      throw refusal("its tables differ from the source's; both cells must run the same release");
    }
    for (var proof : source.path("keys")) {
      if (cipher.openRaw(proof.binaryValue()) == null) {
        throw refusal(
            "it lacks an encryption key of the source; add the source's keys to"
                + " QUEENCELL_ENCRYPTION_KEYS_FORMER");
      }
    }
  }
}
