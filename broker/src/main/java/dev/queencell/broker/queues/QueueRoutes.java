package dev.queencell.broker.queues;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.QueueInPath;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.writer.QueuePurge;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.UUID;
import java.util.function.ToLongFunction;

/** {@code /api/v1/resources/queues}: what there is, how much waits in it, and its deletion. */
public final class QueueRoutes {
  private static final String ONE = "/api/v1/resources/queues/{queue}";

  private final Engine engine;
  private final QueuePurge purge;
  private final Tenancy tenancy;

  /** The stored bytes of a tenant's keys, timers and streams. */
  private final ToLongFunction<UUID> stateBytes;

  public QueueRoutes(
      Engine engine, QueuePurge purge, Tenancy tenancy, ToLongFunction<UUID> stateBytes) {
    this.stateBytes = stateBytes;
    this.engine = engine;
    this.purge = purge;
    this.tenancy = tenancy;
  }

  public void register(RoutesConfig routes) {
    routes.get("/api/v1/resources/queues", this::list);
    routes.get(ONE, this::detail);
    routes.delete(ONE, ctx -> delete(ctx, QueueInPath.of(ctx, engine, tenancy.of(ctx))));
    // Older versions let the empty name in.
    routes.delete("/api/v1/resources/queues/", ctx -> delete(ctx, ""));
    routes.get(ONE + "/depth", this::depth);
    routes.delete(ONE + "/messages", this::purge);
  }

  private void list(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    var queues = QueueDocuments.list(engine.queues(tenant));
    Answer.send(ctx, 200, queues.put("stateBytes", stateBytes.applyAsLong(tenant)));
  }

  private void detail(Context ctx) throws IOException {
    Answer.send(ctx, 200, QueueDocuments.detail(find(ctx, null)));
  }

  private void depth(Context ctx) throws IOException {
    var group = Query.of(ctx).text("group");
    if (group != null) {
      Names.text(group, "group");
    }
    Answer.send(ctx, 200, QueueDocuments.depth(find(ctx, group), group));
  }

  private void delete(Context ctx, String queue) throws IOException {
    // A name that can't exist is missing like any other.
    boolean existed =
        Names.textProblemOf(queue) == null && engine.deleteQueue(tenancy.of(ctx), queue);
    var answer = Json.object().put("deleted", existed).put("queue", queue).put("existed", existed);
    if (!existed) {
      answer.put("message", "Queue not found, nothing was deleted");
    }
    Answer.send(ctx, 200, answer);
  }

  private void purge(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    var queue = QueueInPath.of(ctx, engine, tenant);
    var query = Query.of(ctx);
    // An empty name, as from an unset variable, must not mean all partitions.
    var partition = query.textOrEmpty("partition");
    // Clients leave slashes unencoded, so the same path deletes a queue of this name.
    var namesake = queue + "/messages";
    if (partition == null
        && !query.flag("purge")
        && engine.queue(tenant, namesake, null).isPresent()) {
      if (engine.queue(tenant, queue, null).isPresent()) {
        throw new HttpProblem(
            409,
            "add ?purge=true to purge '%s', or write %%2Fmessages to delete '%s'"
                .formatted(queue, namesake),
            "ambiguous_path");
      }
      delete(ctx, namesake);
      return;
    }
    long deleted =
        purge
            .purge(tenant, queue, partition)
            .orElseThrow(
                () ->
                    partition == null
                        ? notFound()
                        : new HttpProblem(404, "Partition not found", null));
    Answer.send(
        ctx,
        200,
        Json.object().put("deleted", deleted).put("queue", queue).put("partition", partition));
  }

  private QueueView find(Context ctx, String group) {
    var tenant = tenancy.of(ctx);
    var queue = QueueInPath.of(ctx, engine, tenant);
    if (Names.textProblemOf(queue) != null) {
      throw notFound();
    }
    return engine.queue(tenant, queue, group).orElseThrow(QueueRoutes::notFound);
  }

  private static HttpProblem notFound() {
    return new HttpProblem(404, "Queue not found", null);
  }
}
