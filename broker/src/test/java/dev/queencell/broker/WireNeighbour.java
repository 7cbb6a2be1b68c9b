package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Message;
import java.util.List;
import java.util.UUID;

/**
 * A second tenant with a queue, a partition and a group of the same names as the tested one's. It
 * pushes three messages and completes one. {@link #check} asserts that the other two are untouched,
 * also after broker restarts.
 */
public record WireNeighbour(UUID tenant, String queue, String partition, String group) {
  private static final List<String> TEXTS =
      List.of("neighbour's 1", "neighbour's 2", "neighbour's 3");

  /** Does its work. */
  public static WireNeighbour beside(ApiFixture api, String queue, String partition, String group) {
    var neighbour = new WireNeighbour(UUID.randomUUID(), queue, partition, group);
    neighbour.client(api).push(queue, partition, TEXTS.toArray(String[]::new));
    var first = neighbour.pop(api);
    assertEquals(TEXTS, Message.texts(first));
    neighbour.client(api).ack(first.getFirst(), "completed");
    neighbour.retryAtOnce(api, first.get(1));
    return neighbour;
  }

  /** It gets what it has not completed, and sees what it has pushed, and nothing else. */
  public void check(ApiFixture api) {
    var rest = pop(api);
    assertEquals(TEXTS.subList(1, 3), Message.texts(rest), "of the neighbour's " + queue);
    var listed = client(api).get("resources/queues").json().get("queues");
    assertEquals(1, listed.size(), listed.toString());
    assertEquals(queue, listed.get(0).get("name").stringValue());
    retryAtOnce(api, rest.getFirst());
  }

  private void retryAtOnce(ApiFixture api, Message message) {
    client(api).ack(message.ack("retry").put("retryDelay", 0));
  }

  private List<Message> pop(ApiFixture api) {
    return client(api)
        .pop(queue, "batch=100&partitions=0&subscriptionMode=all&consumerGroup=" + group);
  }

  private ApiClient client(ApiFixture api) {
    return api.as(tenant);
  }
}
