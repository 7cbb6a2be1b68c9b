package dev.queencell.api.warmup;

import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.http.Headers;
import dev.queencell.http.Status;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.link.ResponseReceiver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Generates the synthetic producer and consumer traffic of the JIT {@link WarmUp}. Each round
 * pushes, pops and acknowledges.
 *
 * <p>The <em>varied</em> rounds differ as real clients do, so that the compiler sees each branch:
 * most clients stay with one tenant, some work on a {@code jobs} queue, some use SQS, and some keep
 * arriving as new tenants. The <em>plain</em> rounds then repeat only the paths of a single message
 * and of a single job, which is the cheapest way to call their methods as often as the optimising
 * compiler requires.
 */
public final class SampleTraffic {
  public static final String HOST = "127.0.0.1";

  /** The messages of a round that has more than one. */
  public static final int BATCH = 40;

  /** The most jobs that a library's worker prefetches in one pop. */
  public static final int PREFETCH = 250;

  /** A payload of the usual size, with every kind of JSON value. */
  public static final String PAYLOAD =
      """
      {"order":1234567,"price":-12.5,"paid":true,"note":null,"tags":["a",{}],"text":"%s\\n"}\
      """
          .formatted("sample text ".repeat(14));

  /** The rounds of a warm-up: first the varied ones, then the plain ones. */
  public record Plan(int variedRounds, int plainRounds) {
    public int rounds() {
      return variedRounds + plainRounds;
    }
  }

  /** Many clients share commits and wake-ups, as under a high load. */
  private static final int VARIED_CLIENTS = 20;

  /** So few that the code of a commit runs in each round too. */
  private static final int PLAIN_CLIENTS = 2;

  /** The number of a round whose requests {@link #ask} and {@link #send} leave unvaried. */
  private static final int PLAIN_ROUND = 1;

  private static final int SQS_CLIENTS = 2;
  private static final int ARRIVING_CLIENTS = 4;
  private static final int WORKER_CLIENTS = 4;

  /** A worker finds a backlog in every so many of its varied rounds. */
  private static final int ROUNDS_PER_BACKLOG = 41;

  private static final int BACKLOG_PUSHES = 5;

  /** The rounds after which an arriving client becomes another tenant. */
  private static final int ROUNDS_PER_ARRIVAL = 4;

  /**
   * An idle poll that has ended is renewed only so often, since a proxy's stub ends each at once.
   */
  private static final int ROUNDS_PER_IDLE_POLL = 50;

  /**
   * Supplies the HTTP header lines, each ending in CRLF, that authenticate a warm-up request as one
   * of the sample tenants.
   */
  public interface Credentials {
    /** Tenant 0 is also the cluster of the host name {@code sample}. */
    String ofTenant(int tenant);

    /** For a call of SQS by tenant 0. */
    String ofSqsCall(String host, String target, String body);
  }

  /** On a busy machine, the first requests load classes for more than ten seconds. */
  private static final long POLL_MS = 30_000;

  private static final long TIMEOUT_MS = 2 * POLL_MS;

  private final AsyncClient client;
  private final int port;
  private final Credentials credentials;
  private final AtomicInteger tenants = new AtomicInteger();
  private final AtomicInteger rounds = new AtomicInteger();

  public SampleTraffic(AsyncClient client, int port, Credentials credentials) {
    this.client = client;
    this.port = port;
    this.credentials = credentials;
  }

  /** Makes the rounds of a plan and returns their number; throws when a request is refused. */
  public int run(Plan plan, BooleanSupplier goesOn)
      throws InterruptedException, ExecutionException {
    runClients(VARIED_CLIENTS, i -> runVaried(i, plan.variedRounds / VARIED_CLIENTS, goesOn));
    runClients(PLAIN_CLIENTS, i -> runPlain(i, plan.plainRounds / PLAIN_CLIENTS, goesOn));
    return rounds.get();
  }

  private static void runClients(int count, IntConsumer client)
      throws InterruptedException, ExecutionException {
    var clients =
        IntStream.range(0, count).mapToObj(i -> Executors.callable(() -> client.accept(i)));
    try (var threads = Executors.newFixedThreadPool(count)) {
      for (var done : threads.invokeAll(clients.toList())) {
        done.get();
      }
    }
  }

  private void runVaried(int number, int roundsMax, BooleanSupplier goesOn) {
    var queue = "sample" + number;
    var worker = new Worker(queue, number % 2 == 1);
    int tenant = 0;
    for (int round = 0; round < roundsMax && goesOn.getAsBoolean(); round++) {
      if (number < SQS_CLIENTS) {
        sqsRound(queue, round);
      } else if (number >= VARIED_CLIENTS - WORKER_CLIENTS) {
        worker.variedRound(round);
      } else {
        if (number < SQS_CLIENTS + ARRIVING_CLIENTS && round % ROUNDS_PER_ARRIVAL == 0) {
          tenant = tenants.incrementAndGet();
        }
        variedRound(tenant, queue, round);
      }
      rounds.incrementAndGet();
    }
  }

  /**
   * A long poll on an empty queue keeps the tenant in memory meanwhile. The warm-up's broker
   * unloads a tenant as soon as it has no request, and a load would cost more than a round.
   */
  private void runPlain(int number, int roundsMax, BooleanSupplier goesOn) {
    var queue = "plain" + number;
    var emptyQueue = "empty" + number;
    var worker = new Worker("jobs" + number, false);
    var idlePoll = CompletableFuture.completedFuture("");
    for (int round = 0; round < roundsMax && goesOn.getAsBoolean(); round++) {
      if (round % ROUNDS_PER_IDLE_POLL == 0 && idlePoll.isDone()) {
        idlePoll = plainPop(emptyQueue);
      }
      var message = plainPop(queue);
      var job = worker.pop(1, PLAIN_ROUND);
      // One commit serves both kinds of queue.
      push(0, items(queue, "p" + round % 8, round, 1) + "," + worker.newJobs(1), PLAIN_ROUND);
      ask(0, "POST /api/v1/ack/batch", acknowledgements(message.join()), PLAIN_ROUND).join();
      worker.finish(job);
      rounds.incrementAndGet();
    }
    if (!idlePoll.isDone()) {
      push(0, items(emptyQueue, "p0", 0, 1), PLAIN_ROUND);
    }
    idlePoll.join();
  }

  private CompletableFuture<String> plainPop(String queue) {
    return ask(0, pop(queue, BATCH / 2) + "&wait=true&timeout=" + POLL_MS, "", PLAIN_ROUND);
  }

  private void push(int tenant, String items, int round) {
    ask(tenant, "POST /api/v1/push", "{\"items\":[" + items + "]}", round).join();
  }

  private static String pop(String queue, int batch) {
    return "GET /api/v1/pop/queue/"
        + queue
        + "?consumerGroup=sample&subscriptionMode=all&partitions=1&batch="
        + batch;
  }

  private void variedRound(int tenant, String queue, int round) {
    int messages = round % 41 == 3 ? BATCH : 1;
    var pop = pop(queue, messages);
    if (round == 0 && tenant == 0) {
      var options = "{\"queue\":\"" + queue + "\",\"options\":{\"leaseTime\":60}}";
      ask(tenant, "POST /api/v1/configure", options, round).join();
      ask(tenant, "GET /api/v1/resources/queues/" + queue, "", round).join();
      ask(tenant, "GET /api/v1/resources/queues", "", round).join();
    }
    if (round % 7 == 0) {
      ask(tenant, pop + "&wait=false", "", round).join();
    }
    if (tenant == 0 && round % 5 == 0) {
      setTimers(queue, round);
    }
    boolean autoAck = round % 13 == 5;
    var popped =
        ask(tenant, pop + "&wait=true&timeout=" + POLL_MS + "&autoAck=" + autoAck, "", round);
    push(tenant, items(queue, "p" + (tenant == 0 ? round % 8 : 0), round, messages), round);
    var delivery = popped.join();
    if (autoAck) {
      return;
    }
    if (messages == 1 && tenant == 0 && round % 5 == 1) {
      handleOnce(queue, delivery, round);
    } else {
      ask(tenant, "POST /api/v1/ack/batch", acknowledgements(delivery), round).join();
    }
  }

  /** Acknowledges in a transaction with a result and a marker, and updates a key-value pair. */
  private void handleOnce(String queue, String delivery, int round) {
    var transaction =
        "{\"operations\":[{"
            + leased(delivery, delivery.indexOf("\"transactionId\""))
            + "\"type\":\"ack\",\"consumerGroup\":\"sample\"},{\"type\":\"push\",\"queue\":\"results\","
            + "\"payload\":1}],\"kv\":[{\"op\":\"putIfAbsent\",\"ns\":\"sample\",\"value\":true,"
            + "\"ttlSeconds\":600,\"required\":true,\"key\":\""
            + (queue + "-" + round)
            + "\"}]}";
    ask(0, "POST /api/v1/transaction", transaction, round).join();
    ask(0, "PUT /api/v1/kv/sample/" + queue, "{\"value\":1,\"ttlSeconds\":600}", round).join();
    ask(0, "GET /api/v1/kv/sample/" + queue, "", round).join();
  }

  /** Replaces a timer and a schedule, neither of which falls due during the warm-up. */
  private void setTimers(String queue, int round) {
    var timers =
        """
        {"operations":[\
        {"op":"schedule","queue":"%1$s","timerKey":"once","txn":"%2$d","delayMs":3600000,"payload":"e30="},\
        {"op":"schedule","queue":"%1$s","timerKey":"cron","cron":"%2$d 0 29 2 *","payload":"e30="}]}\
        """
            .formatted(queue + "-timers", round % 60);
    ask(0, "POST /api/v1/timers", timers, round).join();
  }

  private void sqsRound(String queue, int round) {
    if (round == 0) {
      askSqs("CreateQueue", "{\"QueueName\":\"" + queue + "\"}", round);
    }
    var url = "\"QueueUrl\":\"http://sample/000000000000/" + queue + "\"}";
    askSqs("SendMessage", "{\"MessageBody\":\"sample text\"," + url, round);
    var received =
        askSqs("ReceiveMessage", "{\"MaxNumberOfMessages\":10,\"WaitTimeSeconds\":5," + url, round);
    askSqs(
        "DeleteMessage",
        "{" + member(received, received.indexOf("\"ReceiptHandle\"")) + url,
        round);
  }

  /**
   * @param partition null for none
   */
  private static String items(String queue, String partition, int round, int messages) {
    var items = new StringJoiner(",");
    var place =
        "{\"queue\":\"" + queue + (partition == null ? "" : "\",\"partition\":\"" + partition);
    for (int i = 0; i < messages; i++) {
      var name = round % 3 == 0 ? new UUID(round + 1, i).toString() : round + "-" + i;
      var id = round % 3 == 1 ? "" : "\",\"transactionId\":\"" + name;
      items.add(place + id + "\",\"payload\":" + PAYLOAD + "}");
    }
    return items.toString();
  }

  /** The members that name the message whose transaction id is at an index, and its lease. */
  private static String leased(String delivery, int at) {
    return member(delivery, at)
        + member(delivery, delivery.indexOf("\"partitionId\"", at))
        + member(delivery, delivery.indexOf("\"leaseId\"", at));
  }

  private static String acknowledgements(String delivery) {
    var items = new StringJoiner(",", "{\"consumerGroup\":\"sample\",\"acknowledgments\":[", "]}");
    var id = "\"transactionId\"";
    for (int at = delivery.indexOf(id); at >= 0; at = delivery.indexOf(id, at + 1)) {
      items.add("{" + leased(delivery, at) + "\"status\":\"completed\"}");
    }
    return items.toString();
  }

  /** Name, value and comma. A JSON parser would only take the compiler's time. */
  private static String member(String json, int at) {
    return json.substring(at, json.indexOf(',', at) + 1);
  }

  private String askSqs(String action, String body, int round) {
    var host = HOST + ":" + port;
    var target = "AmazonSQS." + action;
    var headers =
        credentials.ofSqsCall(host, target, body)
            + SqsHeaders.TARGET
            + ": "
            + target
            + "\r\nContent-Type: application/x-amz-json-1.0\r\n";
    return send("POST /", host, headers, body, round).join();
  }

  private CompletableFuture<String> ask(int tenant, String line, String body, int round) {
    // A proxy finds the cluster by the host's name, or at an address by the key.
    var host = tenant == 0 && round % 3 == 0 ? "sample" : HOST;
    var type = body.isEmpty() ? "" : "Content-Type: application/json\r\n";
    return send(line, host + ":" + port, credentials.ofTenant(tenant) + type, body, round);
  }

  private CompletableFuture<String> send(
      String line, String host, String headers, String body, int round) {
    var request = new StringBuilder(line).append(" HTTP/1.1\r\nHost: " + host);
    request.append("\r\nUser-Agent: warm-up\r\nAccept: */*\r\n").append(headers);
    request.append(round % 20 == 0 ? "Connection: close\r\n" : "");
    boolean overHttp = round % 4 == 0;
    if (!overHttp) {
      // A broker gets a name for each pop and push from its proxy; the first 48 bits are the time.
      var name = new UUID(System.currentTimeMillis() << 16, ThreadLocalRandom.current().nextLong());
      request.append("x-queen-lease: ").append(name).append("\r\n");
    }
    if (!body.isEmpty()) {
      request.append("Content-Length: " + body.length() + "\r\n");
    }
    var bytes = request.append("\r\n").append(body).toString().getBytes(StandardCharsets.UTF_8);
    var response = new Response();
    var call = client.call(HOST, port, head -> head.lines(bytes), false, TIMEOUT_MS, response);
    (overHttp ? call.overHttp() : call).send();
    return response.whole;
  }

  /** A library's worker on a {@code jobs} queue: each pop acknowledges the jobs of the last one. */
  private final class Worker {
    private final String queue;
    private final boolean namesPartitions;
    private int pushes;
    private String acknowledgements = "";

    Worker(String queue, boolean namesPartitions) {
      this.queue = queue;
      this.namesPartitions = namesPartitions;
    }

    void variedRound(int round) {
      if (round % ROUNDS_PER_BACKLOG == 1) {
        for (int i = 0; i < BACKLOG_PUSHES; i++) {
          push(0, newJobs(PREFETCH / BACKLOG_PUSHES), round);
        }
        finish(pop(PREFETCH, round));
      } else {
        int jobs = round % 5 == 2 ? BATCH / 4 : 1;
        var popped = pop(jobs, round);
        push(0, newJobs(jobs), round);
        finish(popped);
      }
    }

    String newJobs(int count) {
      pushes++;
      return items(queue, namesPartitions ? "p" + pushes % 8 : null, pushes, count);
    }

    CompletableFuture<String> pop(int jobs, int round) {
      var line =
          (acknowledgements.isEmpty() ? "GET" : "POST")
              + (" /api/v1/pop/queue/" + queue + "?batch=" + jobs + "&partitions=" + jobs)
              + "&leaseSeconds=600&defaultDelivery=jobs&consumerGroup=sample&subscriptionMode=all"
              + ("&wait=true&timeout=" + POLL_MS);
      return ask(0, line, acknowledgements, round);
    }

    void finish(CompletableFuture<String> popped) {
      var delivery = popped.join();
      // A refused acknowledgement has the status 200, and would warm up the wrong code.
      if (!delivery.contains("\"prefetch\":true") || delivery.contains("\"refused\":[{")) {
        throw new IllegalStateException("not the response that a worker gets: " + delivery);
      }
      acknowledgements = acknowledgements(delivery);
    }
  }

  /** Collects the body of an HTTP response as text, and fails on an error status. */
  private static final class Response implements ResponseReceiver {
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
