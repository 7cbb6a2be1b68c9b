package dev.queencell.api.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NamedPathsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "/",
        "/api/v1/push",
        "/api/v1/pop/queue/q",
        "/api/v1/pop/queue/a%2Fb%7c/partition/p",
        "/api/v1/kv/space/a/key/of/many",
        "/api/v1//push",
        "/x/../metrics",
      })
  void aPathWithoutASlashInANameStaysAsItIs(String path) {
    for (var method : new String[] {"GET", "POST", "DELETE"}) {
      assertSame(path, NamedPaths.whole(method, path));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GET, pop/queue/App/Jobs/Send, pop/queue/App%2FJobs%2FSend",
    "HEAD, pop/queue/a//b, pop/queue/a%2F%2Fb",
    "GET, pop/queue/a/b/partition/c/d, pop/queue/a%2Fb/partition/c%2Fd",
    "GET, pop/queue//a/, pop/queue/%2Fa%2F",
    "GET, resources/queues/a/b/depth, resources/queues/a%2Fb/depth",
    "DELETE, resources/queues/a/depth, resources/queues/a%2Fdepth",
    "DELETE, resources/queues/a/b/messages, resources/queues/a%2Fb%2Fmessages",
    "GET, status/queues/a/b, status/queues/a%2Fb",
    "GET, consumer-groups/a/b, consumer-groups/a%2Fb",
    "DELETE, consumer-groups/a/b/queues/c/d, consumer-groups/a%2Fb/queues/c%2Fd",
    "POST, consumer-groups/a/b/subscription, consumer-groups/a%2Fb/subscription",
    "POST, consumer-groups/g/queues/c/d/seek, consumer-groups/g/queues/c%2Fd/seek",
    "POST, consumer-groups/g/queues/c//d/partitions/e/f/seek,"
        + " consumer-groups/g/queues/c%2F%2Fd/partitions/e%2Ff/seek",
    "POST, consumer-groups/g/queues/q/partitions/p/seek,"
        + " consumer-groups/g/queues/q/partitions/p/seek",
    "DELETE, messages/id/a/b, messages/id/a%2Fb",
    "POST, messages/id/a/b/retry, messages/id/a%2Fb/retry",
    "GET, traces/by-name/a/b, traces/by-name/a%2Fb",
    "GET, traces/id/a/b, traces/id/a%2Fb",
  })
  void aNameIsOneSegmentHoweverManySlashesItHas(String method, String path, String plain) {
    assertEquals("/api/v1/" + plain, NamedPaths.whole(method, "/api/v1/" + path));
  }
}
