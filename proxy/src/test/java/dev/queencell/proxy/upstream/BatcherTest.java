package dev.queencell.proxy.upstream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatcherTest {
  @Test
  void aCrowdAtASlowServerMakesFewCalls() {
    var calls = new AtomicInteger();
    var slow = new CompletableFuture<Void>();
    var batcher =
        new Batcher<Integer, Integer>(
            "test",
            1_000,
            _ -> {
              calls.incrementAndGet();
              slow.join();
              return number -> 2 * number;
            });
    var responses = IntStream.range(0, 2_000).mapToObj(batcher::ask).toList();
    slow.complete(null);
    for (int i = 0; i < responses.size(); i++) {
      assertEquals(2 * i, responses.get(i).join());
    }
    assertTrue(calls.get() <= 4 + 2, calls + " calls");
  }

  @Test
  void aFailedCallFailsItsQuestionsAndNoLaterOne() {
    var batcher =
        new Batcher<String, Integer>(
            "test",
            1,
            texts -> {
              int number = Integer.parseInt(texts.getFirst());
              return _ -> number;
            });
    for (int i = 0; i < 5; i++) {
      assertThrows(CompletionException.class, batcher.ask("none")::join);
    }
    assertEquals(7, batcher.ask("7").join());
  }
}
