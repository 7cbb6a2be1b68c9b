package dev.queencell.broker.storage.journal;

import static dev.queencell.testsupport.ApiRequest.configure;
import static dev.queencell.testsupport.ApiRequest.pop;
import static dev.queencell.testsupport.ApiRequest.post;
import static dev.queencell.testsupport.ApiRequest.push;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.StateFixture;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Message;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The operations during which {@link CrashMatrixIT} kills a broker, each with the queue's expected
 * {@link CrashView} before and after it. Repeating an operation must lead to the same state.
 */
enum CrashOperation {
  PUSH("[x]", "[x, a, b, c]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "x");
      return push(queue, null, "a", "b", "c");
    }
  },
  PUSH_TO_A_NEW_QUEUE("gone", "[a, b, c]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return push(queue, null, "a", "b", "c");
    }
  },
  POP("[a, b] @0", "[a, b] @0 leased") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b");
      client.pop(queue, "batch=1&autoAck=true");
      return pop(queue, "batch=1&leaseSeconds=600");
    }
  },
  POP_OF_A_NEW_GROUP("[a, b]", "[a, b] g@-1 leased") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b");
      return pop(queue, "batch=1&leaseSeconds=600&consumerGroup=g&subscriptionMode=all");
    }
  },
  AUTO_ACK_POP("[a, b, c] @0", "[a, b, c] @2") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b", "c");
      client.pop(queue, "batch=1&autoAck=true");
      return pop(queue, "batch=10&autoAck=true");
    }
  },
  AUTO_ACK_POP_OF_A_NEW_GROUP("[a, b, c]", "[a, b, c] g@2") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b", "c");
      return pop(queue, "batch=10&autoAck=true&consumerGroup=g&subscriptionMode=all");
    }
  },
  ACK_COMPLETED("[a, b] @-1 leased", "[a, b] @0") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(client, queue, "completed");
    }
  },
  ACK_FAILED("[a, b] @-1 leased", "[a, b] @-1 retries=1") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(client, queue, "failed");
    }
  },
  ACK_RETRY("[a, b] @-1 leased", "[a, b] @-1") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(client, queue, "retry");
    }
  },
  ACK_DLQ("[a, b] @-1 leased", "[a, b] @0 letters=1") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(client, queue, "dlq");
    }
  },
  LEASE_EXTEND("[a, b] @-1 leased", "[a, b] @-1 leased long") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b");
      var ack = leaseFirst(client, queue, 1).ack("completed");
      return post(
          "/api/v1/lease/" + ack.get("leaseId").stringValue() + "/extend", "{\"seconds\":50000}");
    }
  },
  TRANSACTION("[a, b] @-1 leased", "[a, b] @0 other=[o]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return transaction(client, queue, other, 1);
    }
  },

  SHARED_POP_UP_TO_THE_CONCURRENCY(
      "[a, b, c] to 0 {a leased}", "[a, b, c] to 1 {a leased, b leased}", "[]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      workQueue(client, queue, "'delivery':'shared','partitionConcurrency':2", 1);
      return pop(queue, "batch=10&leaseSeconds=600");
    }
  },
  SHARED_POP_UP_TO_THE_RATE(
      "[a, b, c] to 0 {a leased}", "[a, b, c] to 1 {a leased, b leased}", "[]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      workQueue(
          client, queue, "'delivery':'shared','partitionRate':2,'partitionRateSeconds':3600", 1);
      return pop(queue, "batch=10&leaseSeconds=600");
    }
  },
  SHARED_POP_OF_A_FAILED_MESSAGE(
      "[a, b, c] to 2 {a leased, b leased, c failures=1}",
      "[a, b, c] to 2 {a leased, b leased, c leased deliveries=2 failures=1}",
      "[z]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      client
          .send(ack(workQueue(client, queue, SHARED + ",'retryDelay':0", 3).getLast(), "failed"))
          .ok();
      return pop(queue, "batch=10&leaseSeconds=600");
    }
  },
  SHARED_ACK_COMPLETED(
      "[a, b, c] to 1 {a leased, b leased}", "[a, b, c] to 1 {a leased}", "[c, z]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(workQueue(client, queue, SHARED, 2).getLast(), "completed");
    }
  },
  SHARED_ACK_FAILED(
      "[a, b, c] to 1 {a leased, b leased}",
      "[a, b, c] to 1 {a leased, b waits failures=1}",
      "[c, z]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(workQueue(client, queue, SHARED + ",'retryDelay':3600000", 2).getLast(), "failed");
    }
  },
  SHARED_ACK_DLQ(
      "[a, b, c] to 1 {a leased, b leased}", "[a, b, c] to 1 {a leased} letters=1", "[c, z]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(workQueue(client, queue, SHARED, 2).getLast(), "dlq");
    }
  },
  SHARED_LEASE_EXTEND(
      "[a, b, c] to 1 {a leased, b leased}",
      "[a, b, c] to 1 {a leased long, b leased long}",
      "[c, z]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      var lease = workQueue(client, queue, SHARED, 2).getLast().leaseId();
      return post("/api/v1/lease/" + lease + "/extend", "{'seconds':50000}");
    }
  },
  SHARED_TRANSACTION(
      "[a, b, c] to 1 {a leased, b leased}", "[a, b, c] to 1 {a leased} other=[o]", "[c, z]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return transaction(
          ack(workQueue(client, queue, SHARED, 2).getLast(), "completed").body(), other);
    }
  },
  ORDERED_POP("[a, b, c] to 0 {}", "[a, b, c] to 1 {b leased}", "[]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      client.send(ack(workQueue(client, queue, ORDERED, 1).getFirst(), "completed")).ok();
      return pop(queue, "batch=1&leaseSeconds=600");
    }
  },
  ORDERED_ACK_COMPLETED("[a, b, c] to 1 {a leased, b leased}", "[a, b, c] to 1 {b leased}", "[]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(workQueue(client, queue, ORDERED, 2).getFirst(), "completed");
    }
  },
  ORDERED_ACK_FAILED("[a, b, c] to 0 {a leased}", "[a, b, c] to 0 {a failures=1}", "[a, b, c, z]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return ack(workQueue(client, queue, ORDERED + ",'retryDelay':0", 1).getFirst(), "failed");
    }
  },

  KV_INCR("[a, b]", "[a, b] [kv=1]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b");
      loadEntries(client, queue);
      return post("/api/v1/kv", incr(queue, 1));
    }
  },
  TIMER_SCHEDULE("[a, b]", "[a, b] [timer=7]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b");
      loadEntries(client, queue);
      return post("/api/v1/timers", timer(queue));
    }
  },
  TIMER_CANCEL("[a, b] [timer=7]", "[a, b]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b");
      client.postOk("timers", timer(queue));
      return ApiRequest.delete("timers/q/of/" + queue);
    }
  },
  TRANSACTION_WITH_RIDERS("[a, b] @-1 leased", "[a, b] @0 other=[o] [kv=1, timer=7]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      loadEntries(client, queue);
      var plain = transaction(client, queue, other, 1);
      return post(
          plain.path(),
          "{'kv':%s,'timers':%s,%s"
              .formatted(incr(queue, 9), timer(queue), plain.body().substring(1)));
    }
  },
  TRANSACTION_THAT_KEEPS_ITS_LEASE("[a, b] @-1 leased", "[a, b] @0 leased other=[o]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return transaction(client, queue, other, 2);
    }
  },
  STREAM_CYCLE("[a, b] @-1 leased", "[a, b] @0 other=[o] [stream=1]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b");
      var query =
          client.postOk("/streams/v1/queries", "{'name':'n','source_queue':'q','config_hash':'1'}");
      var ack = leaseFirst(client, queue, 1).ack("completed");
      // Has the writer read the key, as loadEntries does.
      client.postOk(
          "/streams/v1/cycle",
          "{'query_id':%s,'partition_id':%s,'state_ops':[{'type':'delete','key':'of/%s'}]}"
              .formatted(query.get("query_id"), ack.get("partitionId"), queue));
      return post(
          "/streams/v1/cycle",
          """
          {'query_id':%s,'partition_id':%s,'ack':%s,'push_items':[{'queue':'%s','payload':'o'}],
           'state_ops':[{'type':'upsert','key':'of/%s','value':1}]}
          """
              .formatted(query.get("query_id"), ack.get("partitionId"), ack, other, queue));
    }
  },
  CONFIGURE("[a]", "[a] leaseTime=77") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a");
      return configure(queue, "{'leaseTime':77}");
    }
  },
  CONFIGURE_A_NEW_QUEUE("gone", "[] leaseTime=77") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      return configure(queue, "{'leaseTime':77}");
    }
  },
  SEEK("[a, b, c] @0", "[a, b, c] @2") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b", "c");
      client.pop(queue, "batch=1&autoAck=true");
      return post(
          "/api/v1/consumer-groups/__QUEUE_MODE__/queues/" + queue + "/seek", "{\"toEnd\":true}");
    }
  },
  DELETE_QUEUE("[a, b, c] @1 leased letters=1", "gone") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b", "c");
      client.pop(queue, "batch=1&autoAck=true");
      client.postOk("ack", leaseFirst(client, queue, 1).ack("dlq"));
      leaseFirst(client, queue, 1);
      return ApiRequest.delete("resources/queues/" + queue);
    }
  },
  DELETE_GROUP("[a, b, c] g@0", "[a, b, c]") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      pushNew(client, queue, "a", "b", "c");
      client.pop(queue, "batch=1&autoAck=true&consumerGroup=g&subscriptionMode=all");
      return ApiRequest.delete("consumer-groups/g/queues/" + queue);
    }
  },
  DLQ_REPLAY("[a, b] @0 letters=1", "[a, b, a] @0") {
    @Override
    ApiRequest prepare(ApiClient client, String queue, String other) {
      client.send(ack(client, queue, "dlq")).ok();
      var letters = client.getOk("dlq?queue=" + queue).get("messages");
      return post("/api/v1/dlq/" + letters.get(0).get("id").stringValue() + "/replay", "");
    }
  };

  /** The kinds of commit that the broker writes; operations of one kind are killed in one. */
  enum Commit {
    /** One compound statement. */
    HOT("queen.cursor_log, queen.open_messages"),
    /** An explicit transaction. */
    RARE("queen.cursor_log, queen.open_messages"),
    /** A deletion commits what was decided before it, and then itself alone. */
    OF_QUEUE_DELETION("queen.queue_reclaims"),
    OF_GROUP_DELETION("queen.group_reclaims"),
    /** A seek comes to the writer twice, and commits the second time. */
    OF_SEEK("queen.cursors"),
    /** A returned message may have been offloaded; its pop then commits after a read. */
    OF_REDELIVERY("queen.open_messages");

    final String tableWrittenLast;

    Commit(String tableWrittenLast) {
      this.tableWrittenLast = tableWrittenLast;
    }

    List<CrashOperation> operations() {
      return Stream.of(CrashOperation.values()).filter(each -> each.commit() == this).toList();
    }
  }

  private static final String SHARED = "'delivery':'shared'";
  private static final String ORDERED = "'delivery':'ordered'";

  final String before;
  final String after;

  /** What a work queue delivers after the operation and a push of z; null for other queues. */
  final String left;

  CrashOperation(String before, String after) {
    this(before, after, null);
  }

  CrashOperation(String before, String after, String left) {
    this.before = before;
    this.after = after;
    this.left = left;
  }

  /** Brings a queue into the state before the operation, and returns the operation's request. */
  abstract ApiRequest prepare(ApiClient client, String queue, String other);

  private Commit commit() {
    return switch (this) {
      case DELETE_QUEUE -> Commit.OF_QUEUE_DELETION;
      case DELETE_GROUP -> Commit.OF_GROUP_DELETION;
      case PUSH, POP, AUTO_ACK_POP, ACK_COMPLETED, ACK_FAILED, ACK_RETRY, LEASE_EXTEND ->
          Commit.HOT;
      case KV_INCR, TIMER_SCHEDULE, TIMER_CANCEL -> Commit.HOT;
      case SEEK -> Commit.OF_SEEK;
      case SHARED_POP_OF_A_FAILED_MESSAGE -> Commit.OF_REDELIVERY;
      case SHARED_ACK_DLQ, SHARED_TRANSACTION -> Commit.RARE;
      default -> left == null ? Commit.RARE : Commit.HOT;
    };
  }

  /** The consumer group that the operation affects. */
  String group() {
    return before.contains("g@") || after.contains("g@") ? "g" : "__QUEUE_MODE__";
  }

  boolean isPush() {
    return this == PUSH || this == PUSH_TO_A_NEW_QUEUE;
  }

  /** True for pops. The first one takes every available message, so a repeat gets none. */
  boolean isPop() {
    return name().contains("POP");
  }

  /** Pushes texts to the default partition, and asserts that none is a duplicate. */
  static void pushNew(ApiClient client, String queue, String... texts) {
    assertEquals(List.of("queued"), distinctStatuses(client.send(push(queue, null, texts)).ok()));
  }

  static List<String> distinctStatuses(JsonNode results) {
    return results.valueStream().map(row -> row.get("status").stringValue()).distinct().toList();
  }

  /** Pops a batch under a lease that outlives the test, and returns its first message. */
  private static Message leaseFirst(ApiClient client, String queue, int batch) {
    return client.pop(queue, "leaseSeconds=600&batch=" + batch).getFirst();
  }

  private static ApiRequest ack(ApiClient client, String queue, String status) {
    client.configure(queue, "{\"leaseTime\":60,\"retryDelay\":0}");
    pushNew(client, queue, "a", "b");
    return post("/api/v1/ack", leaseFirst(client, queue, 1).ack(status));
  }

  private static ApiRequest ack(Message message, String status) {
    return post("/api/v1/ack", message.ack(status));
  }

  /** Makes a queue of a, b and c, and leases its first messages. */
  private static List<Message> workQueue(
      ApiClient client, String queue, String options, int leased) {
    client.postOk(
        "configure", "{'queue':'%s','options':{'leaseTime':60,%s}}".formatted(queue, options));
    pushNew(client, queue, "a", "b", "c");
    return client.pop(queue, "leaseSeconds=600&batch=" + leased);
  }

  private static ApiRequest transaction(ApiClient client, String queue, String other, int batch) {
    pushNew(client, queue, "a", "b");
    return transaction(leaseFirst(client, queue, batch).ack("completed").toString(), other);
  }

  private static ApiRequest transaction(String ack, String other) {
    return post(
        "/api/v1/transaction",
        "{'operations':[{'type':'ack',%s,{'type':'push','queue':'%s','payload':'o'}]}"
            .formatted(ack.substring(1), other));
  }

  /** Has the writer read the queue's key and timer: an operation that reads misses the commit. */
  private static void loadEntries(ApiClient client, String queue) {
    client.postOk("kv", "[{'op':'delete','ns':'n','key':'of/%s'}]".formatted(queue));
    client.delete("timers/q/of/" + queue);
  }

  private static String incr(String queue, int max) {
    return "[{'op':'incr','ns':'n','key':'of/%s','delta':1,'max':%d,'forever':true}]"
        .formatted(queue, max);
  }

  private static String timer(String queue) {
    return "[" + StateFixture.schedule("of/" + queue, 3_600_000, "t", new byte[] {'7'}, "") + "]";
  }
}
