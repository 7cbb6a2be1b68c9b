package dev.queencell.broker.move;

import static dev.queencell.broker.move.TenantTable.refusal;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.http.Routing;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.Uuids;
import dev.queencell.broker.writer.MoveCalls;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The route by which the tenant-state service has the owner take the steps of a {@link Move}. A
 * standby does not forward them. Thread-safe.
 */
public final class MoveRoutes {
  private static final Logger LOG = LoggerFactory.getLogger(MoveRoutes.class);
  private static final long TERM_POLL_MS = 10;

  /** The target's clock jumps to the source's, which ages the messages of all its tenants. */
  private static final long CLOCK_AHEAD_SECONDS_MAX = 10;

  private final WriterCalls calls;
  private final Tenancy tenancy;
  private final PayloadCipher cipher;
  private final Consumer<UUID> onMoved;

  /** Tenants that a step is changing. */
  private final Set<UUID> busy = ConcurrentHashMap.newKeySet();

  /**
   * @param onMoved is told of a tenant whose rows came or went, in the term that follows
   */
  public MoveRoutes(
      WriterCalls calls, Tenancy tenancy, PayloadCipher cipher, Consumer<UUID> onMoved) {
    this.calls = calls;
    this.tenancy = tenancy;
    this.cipher = cipher;
    this.onMoved = onMoved;
  }

  public void register(RoutesConfig routes) {
    routes.post("/internal/api/moves/{step}", this::handle);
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
    // An export that hangs must not keep its tenant shut out.
    boolean changes = !step.equals("export");
    if (changes && !busy.add(tenant)) {
      throw new HttpProblem(503, "another step for this cluster is under way", "moving", 1);
    }
    try {
      boolean again = true;
      while (again) {
        again = take(ctx, step, tenant, Long.parseLong(id));
      }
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

  /** Takes a step; true when the next term has to take it again. */
  private boolean take(Context ctx, String step, UUID tenant, long id)
      throws SQLException, IOException, InterruptedException {
    var term = serving();
    var answer = Json.object();
    boolean deleted = false;
    try (var move = new Move(term, tenant, id)) {
      switch (step) {
        case "describe" ->
            answer
                .put("layout", move.layout())
                .put("clockMicros", new MoveCalls(term).clockMicros())
                .putPOJO("keys", move.keyProofs(cipher));
        case "expect" -> {
          requireFit(
              Json.readObject(HttpServer.body(ctx, Routing.of(ctx).bodyBytesMax())), move, term);
          move.expect();
        }
        case "close" -> move.shut();
        case "export" -> {
          move.export(ctx.res().getOutputStream());
          return false;
        }
        case "import" -> move.store(ctx.req().getInputStream()).forEach(answer::put);
        case "admit" -> answer.put("lost", !move.admit());
        case "reopen" -> move.reopen();
        case "release" -> deleted = move.release();
        case "discard" -> deleted = move.discard();
        default -> throw HttpProblem.badRequest("there is no such step of a move");
      }
    }
    if (deleted || step.equals("import")) {
      serving();
      onMoved.accept(tenant);
    }
    // The server sends this answer behind the handler, when the tenant is free for the next step.
    ctx.contentType("application/json").result(Json.bytes(answer));
    return deleted;
  }

  private void requireFit(ObjectNode source, Move move, Term term) throws SQLException {
    if (term.isDiskShort()) {
      throw refusal("its disk is nearly full");
    }
    if (!move.layout().equals(source.path("layout").asString(""))) {
      throw refusal("its tables differ from the source's; both cells must run the same release");
    }
    for (var proof : source.path("keys")) {
      if (cipher.openRaw(proof.binaryValue()) == null) {
        throw refusal(
            "it lacks an encryption key of the source; add the source's keys to QUEENCELL_ENCRYPTION_KEYS_FORMER");
      }
    }
    long aheadSeconds =
        TimeUnit.MICROSECONDS.toSeconds(
            source.path("clockMicros").asLong(0) - new MoveCalls(term).clockMicros());
    if (aheadSeconds > CLOCK_AHEAD_SECONDS_MAX) {
      throw refusal("its clock is %d s behind the source's".formatted(aheadSeconds));
    }
  }

  /** The term that serves; one that was just ended is still handed out for a moment. */
  private Term serving() throws InterruptedException {
    var term = calls.term();
    while (term.isOver()) {
      Thread.sleep(TERM_POLL_MS);
      term = calls.term();
    }
    return term;
  }
}
