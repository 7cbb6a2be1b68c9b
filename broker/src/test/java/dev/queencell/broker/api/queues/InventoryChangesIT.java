package dev.queencell.broker.api.queues;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.StateCase;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests that the broker lists each tenant whose inventory changed since a proxy read it. */
@Timeout(120)
class InventoryChangesIT extends StateCase {
  private static final String PATH = "/internal/api/inventory";

  private final ApiClient client = cell.api.asNewTenant();
  private String cursor = cell.api.get(PATH + "/changes").json().get("next").asString();

  /** Polls for changes, and advances the cursor. */
  private boolean isListed() {
    var changes = cell.api.get(PATH + "/changes?since=" + cursor).json();
    cursor = changes.get("next").asString();
    return changes.get("tenants").toString().contains(client.tenant().toString());
  }

  private JsonNode readQueues() {
    var body = "{\"tenants\":[\"%s\"]}".formatted(client.tenant());
    return cell.api.post(PATH, body).json().at("/tenants/0/queues");
  }

  private void purge() {
    assertEquals(200, client.post("purge", Json.object().put("queue", "q")).status());
  }

  @Test
  void aBacklogThatCameAndWentBetweenTwoPollsIsAChangeIfItWasRead() {
    client.push("q", "p", "first");
    purge();
    assertTrue(isListed());

    client.push("q", "p", "second");
    assertTrue(readQueues().at("/0/retainedBytes").asLong() > 0);
    purge();

    assertTrue(isListed());
    assertEquals(0, readQueues().at("/0/retainedBytes").asLong());
    assertFalse(isListed());
  }

  @Test
  void aFirstQueueThatCameAndWentBetweenTwoPollsIsAChangeIfItWasRead() {
    client.configure("q", "{}");
    assertEquals(1, readQueues().size());
    assertEquals(200, client.delete("resources/queues/q").status());

    assertTrue(isListed());
  }

  @Test
  void readingAnUnknownLoadedOrUnloadedTenantIsNoChange() {
    assertEquals(0, readQueues().size());
    assertFalse(isListed());

    client.push("q", "p", "first");
    assertTrue(isListed());
    assertEquals(1, readQueues().size());
    assertFalse(isListed());

    Await.until("it is unloaded", () -> WriterMemory.unload(cell.engine.calls(), client.tenant()));
    assertEquals(1, readQueues().size());
    assertFalse(isListed());
  }
}
