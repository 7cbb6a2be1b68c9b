package dev.queencell.broker.features.streams;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The calls of a stream query in a {@link Simulation}, from the queue "events" to the queue
 * "windows". A partition's state is one window: a text of the events so far. JSON is written with
 * apostrophes. A call to a broker that dies gets no response.
 */
record SimulatedStream(Simulation simulation, UUID tenant, QueueCaps caps) {
  static final String GROUP = "streams.windows";
  static final int LEASE_SECONDS = 30;

  private static final String NAME = "windows";

  SimulatedStream register(String sourceOptions) {
    var options = (ObjectNode) Json.mapper().readTree(json("{" + sourceOptions + "}"));
    simulation.engine().configure(tenant, "events", null, null, options, false);
    var query = new StreamQuery(NAME, "events", "windows", "1");
    new StreamQueries(store()).register(tenant, query, /* reset= */ false);
    return this;
  }

  void push(String queue, String partition, String event) {
    var item = new PushItem(queue, partition, null, null, Slice.utf8(event));
    simulation.engine().push(tenant, List.of(item));
  }

  /** Pops from one partition, whichever is next. */
  CompletableFuture<List<Received>> pop(String queue, String group, int batch) {
    var engine = simulation.engine();
    var request =
        PopRequests.plain(
            tenant, queue, null, null, null, group, batch, 1, false, 0, LEASE_SECONDS, false, null);
    return engine
        .pop(request)
        .result()
        .thenApply(result -> Received.of(result, stored -> stored, engine.timeline()));
  }

  CompletableFuture<JsonNode> claim(String group, List<UUID> partitions) {
    var ids = Json.mapper().writeValueAsString(partitions);
    var claim =
        new Claim(tenant, fields("'consumer_group':'%s','partition_ids':%s".formatted(group, ids)));
    return transact(claim, claim::document);
  }

  /** The durable window of a partition; empty if none is open. */
  String window(UUID partition) {
    var key = address(partition).entryKey("window");
    return simulation.storage.entries().stream()
        .filter(entry -> entry.key().equals(key))
        .map(entry -> new String(entry.value(), StandardCharsets.UTF_8).replace("\"", ""))
        .findAny()
        .orElse("");
  }

  /** Stores a window, and acknowledges the events under a lease; true if that has committed. */
  CompletableFuture<Boolean> add(UUID partition, String leaseId, String window) {
    var upsert = "'state_ops':[{'type':'upsert','key':'window','value':'%s'}]".formatted(window);
    return cycle(partition, leaseId, upsert);
  }

  /** Emits and deletes a window, and releases a claim; true if that has committed. */
  CompletableFuture<Boolean> close(UUID partition, String leaseId, String window) {
    return cycle(
        partition,
        leaseId,
        "'state_ops':[{'type':'delete','key':'window'}],'push_items':[{'queue':'windows','data':'%s'}]"
            .formatted(window));
  }

  private CompletableFuture<Boolean> cycle(UUID partition, String leaseId, String changes) {
    var body =
        "'consumer_group':'%s','ack':{'transactionId':'','leaseId':'%s','count':0},%s"
            .formatted(GROUP, leaseId, changes);
    var cycle = new Cycle(CycleBody.read(address(partition), null, fields(body)));
    return transact(cycle, cycle::document).thenApply(done -> done.get("success").asBoolean());
  }

  private CompletableFuture<JsonNode> transact(
      TransactionParticipant participant, Supplier<Document> response) {
    return store()
        .transactions
        .start(tenant, participant, caps)
        .thenApply(_ -> Json.mapper().readTree(Document.bytes(response.get())));
  }

  private StateAddress address(UUID partition) {
    return new StateAddress(tenant, StreamQuery.idOf(tenant, NAME), partition);
  }

  private Fields fields(String more) {
    var body = "{'query_id':'%s',%s}".formatted(StreamQuery.idOf(tenant, NAME), more);
    return Fields.of(json(body).getBytes(StandardCharsets.UTF_8));
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  private EntryStore store() {
    return new EntryStore(simulation.engine().calls(), PayloadCipher.NONE);
  }
}
