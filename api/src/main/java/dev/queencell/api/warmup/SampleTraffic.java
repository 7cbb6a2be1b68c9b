package dev.queencell.api.warmup;

import dev.queencell.http.Headers;
import dev.queencell.http.Status;
import dev.queencell.http.link.AnswerReceiver;
import dev.queencell.http.link.AsyncClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Producers and consumers for a {@link WarmUp}. Each round pushes, pops and acknowledges. The
 * rounds vary as clients do, because the JVM throws compiled code away when a branch is first
 * taken.
 */
public final class SampleTraffic {
  public static final String HOST = "127.0.0.1";

  /** The messages of a round that has more than one. */
  public static final int BATCH = 40;

  /** A payload of the usual size, with every kind of JSON value. */
  public static final String PAYLOAD =
      """
   {"order":1234567,"price":-12.5,"paid":true,"note":null,"tags":["a",{}],"text":"%s\\n"}"""
          .formatted("sample text ".repeat(14));

  /** Many clients share commits and wake-ups, which makes a round cheap. */
  private static final int CLIENTS = 20;

  private static final long TIMEOUT_MS = 10_000;

  private final AsyncClient client;
  private final int port;
  private final String headers;
  private final AtomicInteger rounds = new AtomicInteger();

  /**
   * @param headers lines for every request, each with its end
   */
  public SampleTraffic(AsyncClient client, int port, String headers) {
    this.client = client;
    this.port = port;
    this.headers = headers;
  }

  /** Makes up to so many rounds and returns their number; throws when a request is refused. */
  public int run(int roundsMax, BooleanSupplier goesOn)
      throws InterruptedException, ExecutionException {
    var clients = new ArrayList<Callable<Object>>();
    for (int i = 0; i < CLIENTS; i++) {
      var queue = "sample" + i;
      clients.add(
          Executors.callable(
              () -> {
                for (int round = 0; round < roundsMax / CLIENTS && goesOn.getAsBoolean(); round++) {
                  round(queue, round);
                  rounds.incrementAndGet();
                }
              }));
    }
    try (var threads = Executors.newFixedThreadPool(CLIENTS)) {
      for (var done : threads.invokeAll(clients)) {
        done.get();
      }
    }
    return rounds.get();
  }

  private void round(String queue, int round) {
    int messages = round % 41 == 3 ? BATCH : 1;
    var pop =
        "GET /api/v1/pop/queue/"
            + queue
            + "?consumerGroup=sample&subscriptionMode=all&partitions=1&batch="
            + messages;
    if (round == 0) {
      ask(
              "POST /api/v1/configure",
              "{\"queue\":\"" + queue + "\",\"options\":{\"leaseTime\":60}}",
              round)
          .join();
      ask("GET /api/v1/resources/queues/" + queue, "", round).join();
      ask("GET /api/v1/resources/queues", "", round).join();
    }
    if (round % 7 == 0) {
      ask(pop + "&wait=false", "", round).join();
    }
    boolean autoAck = round % 13 == 5;
    var popped = ask(pop + "&wait=true&timeout=" + TIMEOUT_MS + "&autoAck=" + autoAck, "", round);
    ask("POST /api/v1/push", push(queue, round, messages), round).join();
    var delivery = popped.join();
    if (!autoAck) {
      ask("POST /api/v1/ack/batch", acknowledgements(delivery), round).join();
    }
  }

  private static String push(String queue, int round, int messages) {
    var items = new StringJoiner(",", "{\"items\":[", "]}");
    var place = "{\"queue\":\"" + queue + "\",\"partition\":\"p" + round % 8;
    for (int i = 0; i < messages; i++) {
      var id = round % 3 == 0 ? "\",\"transactionId\":\"" + new UUID(round + 1, i) : "";
      items.add(place + id + "\",\"payload\":" + PAYLOAD + "}");
    }
    return items.toString();
  }

  private static String acknowledgements(String delivery) {
    var lease =
        member(delivery, delivery.indexOf("\"partitionId\""))
            + member(delivery, delivery.indexOf("\"leaseId\""));
    var items = new StringJoiner(",", "{\"consumerGroup\":\"sample\",\"acknowledgments\":[", "]}");
    var id = "\"transactionId\"";
    for (int at = delivery.indexOf(id); at >= 0; at = delivery.indexOf(id, at + 1)) {
      items.add("{" + member(delivery, at) + lease + "\"status\":\"completed\"}");
    }
    return items.toString();
  }

  /** Name, value and comma. A JSON parser would only take the compiler's time. */
  private static String member(String json, int at) {
    return json.substring(at, json.indexOf(',', at) + 1);
  }

  private CompletableFuture<String> ask(String line, String body, int round) {
    // A proxy finds the cluster by the host's name, or at an address by the key.
    var host = round % 3 == 0 ? "sample" : HOST;
    var request = new StringBuilder(line).append(" HTTP/1.1\r\nHost: " + host + ":" + port);
    request.append("\r\nUser-Agent: warm-up\r\nAccept: */*\r\n").append(headers);
    request.append(round % 40 == 0 ? "Connection: close\r\n" : "");
    boolean overHttp = round % 4 == 0;
    if (!overHttp) {
      // A broker gets a name for each pop and push from its proxy; the first 48 bits are the time.
      var name = new UUID(System.currentTimeMillis() << 16, ThreadLocalRandom.current().nextLong());
      request.append("x-queen-lease: ").append(name).append("\r\n");
    }
    if (!body.isEmpty()) {
      request.append("Content-Type: application/json\r\nContent-Length: " + body.length() + "\r\n");
    }
    var bytes = request.append("\r\n").append(body).toString().getBytes(StandardCharsets.UTF_8);
    var answer = new Answer();
    var call = client.call(HOST, port, head -> head.lines(bytes), false, TIMEOUT_MS, answer);
    (overHttp ? call.overHttp() : call).send();
    return answer.whole;
  }

  /** Gathers the text of an answer. */
  private static final class Answer implements AnswerReceiver {
    private final CompletableFuture<String> whole = new CompletableFuture<>();
    private final ByteArrayOutputStream text = new ByteArrayOutputStream();
    private int status;

    @Override
    public void begins(int code, Headers fields, long lengthBytes) {
      status = code;
    }

    @Override
    public void body(ByteBuffer bytes) {
      var piece = new byte[bytes.remaining()];
      bytes.get(piece);
      text.writeBytes(piece);
    }

    @Override
    public void ends() {
      var body = text.toString(StandardCharsets.UTF_8);
      if (Status.isSuccess(status)) {
        whole.complete(body);
      } else {
        whole.completeExceptionally(new IOException(status + " " + body));
      }
    }

    @Override
    public void fails(Failure failure) {
      whole.completeExceptionally(new IOException(failure.toString()));
    }
  }
}
