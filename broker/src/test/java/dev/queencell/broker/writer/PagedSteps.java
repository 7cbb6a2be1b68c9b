package dev.queencell.broker.writer;

import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.QueueSettings;
import dev.queencell.broker.writer.queue.Seek;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.node.ObjectNode;

/**
 * Starts the part of a call that changes paged-out partitions. Unlike the call, it does not block,
 * so a test can hold the reads of its recount.
 */
record PagedSteps(Simulation simulation) {
  CompletableFuture<Boolean> seek(CursorKey key, Seek seek) {
    return start(key.tenant(), writer -> writer.groupAdmin.movePagedOut(key, seek));
  }

  /** Deletes a group, or only begins the requeue that has to come first. */
  CompletableFuture<Boolean> delete(CursorKey key, boolean withSubscription) {
    return start(
        key.tenant(),
        writer -> {
          writer.committer.flush();
          var groups = writer.groupAdmin.named(key.tenant(), key.group(), key.queue());

          if (writer
              .groupAdmin
              .delete(key.tenant(), key.group(), key.queue(), withSubscription)
              .isEmpty()) {
            writer.handover.requeue(groups, () -> {});
          }
          return true;
        });
  }

  CompletableFuture<Boolean> configure(UUID tenant, String queue, ObjectNode options) {
    return start(
        tenant,
        writer -> {
          writer.queueAdmin.configure(tenant, new QueueSettings(queue, null, null, options, false));
          return true;
        });
  }

  private CompletableFuture<Boolean> start(UUID tenant, WriterTask.Body<Boolean> body) {
    return simulation.engine().calls().submit(tenant, () -> WriterTask.of(tenant, body).flushing());
  }
}
