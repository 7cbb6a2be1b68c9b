package dev.queencell.api.grant;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.api.grant.Grant.Kind;
import dev.queencell.api.grant.Grant.Op;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/**
 * The queues, timers and key-value pairs that a request may use. An API key has either scopes, and
 * then {@link #ALL} names, or a list of grants.
 *
 * <p>The tenant state checks and stores the list. The proxy passes it on unread, {@linkplain
 * #encode encoded} behind the tenant's id in the tenant header, and only for the routes that the
 * route table opens. The broker checks the names, since only it knows the queue of an
 * acknowledgement. A broker or a route that knows no grants finds that header invalid, and so
 * refuses the request; it would ignore a separate header.
 *
 * <p>Each {@code require} method throws an {@link HttpProblem} 403 {@code scope_denied} that names
 * what is missing. Immutable.
 */
public final class Grants {
  /** For a caller that is not limited to names. */
  public static final Grants ALL = new Grants(null);

  /** Stands between the tenant's id and the encoded grants in the tenant header. */
  public static final char SEPARATOR = ';';

  public static final int COUNT_MAX = 64;

  /** The bound on the JSON without white space. */
  public static final int BYTES_MAX = 4 * 1024;

  /** Null for {@link #ALL}. */
  private final List<Grant> grants;

  private Grants(List<Grant> grants) {
    this.grants = grants;
  }

  /**
   * Reads and checks the field {@code grants} of an API key.
   *
   * @throws IllegalArgumentException whose first word is the path of the field that is wrong
   */
  public static Grants read(JsonNode json) {
    if (!json.isArray() || json.isEmpty() || json.size() > COUNT_MAX) {
      throw new IllegalArgumentException("grants takes a list of 1 to " + COUNT_MAX + " objects");
    }
    var list = new ArrayList<Grant>();
    for (var one : json) {
      list.add(Grant.read(one, "grants[" + list.size() + "]"));
    }
    var read = new Grants(list);
    int bytes = Json.bytes(read.json()).length;
    if (bytes > BYTES_MAX) {
      throw new IllegalArgumentException(
          "grants is %d bytes of JSON; the limit is %d bytes".formatted(bytes, BYTES_MAX));
    }
    return read;
  }

  /** The list that {@link #read} takes. Not for {@link #ALL}. */
  public ArrayNode json() {
    return Json.mapper().createArrayNode().addAll(grants.stream().map(Grant::json).toList());
  }

  /** The list as ASCII text for a header, quicker to read than JSON. Not for {@link #ALL}. */
  public String encode() {
    var lines = grants.stream().map(Grant::line).collect(Collectors.joining("\n"));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(lines.getBytes(UTF_8));
  }

  /**
   * Reads what {@link #encode} has made.
   *
   * @throws IllegalArgumentException for another text
   */
  public static Grants decode(String encoded) {
    var list = new ArrayList<Grant>();
    for (var line : new String(Base64.getUrlDecoder().decode(encoded), UTF_8).split("\n", -1)) {
      list.add(Grant.ofLine(line));
    }
    return new Grants(list);
  }

  /** The refusal of a call that no grant can allow: 403 {@code forbidden}. */
  public static HttpProblem closed() {
    return new HttpProblem(
            403, "this request requires an API key with scopes; this key has grants", "forbidden")
        .because("missing_scope");
  }

  /** The refusal of a pop whose conflation would apply to partitions outside the grants. */
  public static HttpProblem mayNotSubscribe(String queue, String group) {
    return denied(
        "consume on queue '%s', all partitions, group '%s'; conflation needs that until the group has subscribed"
            .formatted(queue, group));
  }

  /** False for {@link #ALL}. */
  public boolean isLimited() {
    return grants != null;
  }

  /** Requires {@code produce} for the partition of each message. */
  public <T> void requireProduce(
      List<T> messages, Function<T, String> queueOf, Function<T, String> partitionOf) {
    // Most messages fit the same grant as the one before them.
    Grant last = null;
    for (int i = 0; isLimited() && i < messages.size(); i++) {
      var queue = queueOf.apply(messages.get(i));
      var partition = partitionOf.apply(messages.get(i));
      if (last == null || !last.allows(Kind.QUEUE, Op.PRODUCE, queue, partition)) {
        last = find(grant -> grant.allows(Kind.QUEUE, Op.PRODUCE, queue, partition));
      }
      if (last == null) {
        throw denied("produce on queue '%s', partition '%s'".formatted(queue, partition));
      }
    }
  }

  /**
   * Whether a group may pop from a partition, and acknowledge its messages.
   *
   * @param partition null for all partitions of the queue
   */
  public boolean mayConsume(String queue, String partition, String group) {
    return !isLimited() || hasForGroup(Op.CONSUME, queue, partition, group);
  }

  /** Requires what {@link #mayConsume} asks. */
  public void requireConsume(String queue, String partition, String group) {
    if (!mayConsume(queue, partition, group)) {
      var part = partition == null ? "all partitions" : "partition '" + partition + "'";
      throw denied("consume on queue '%s', %s, group '%s'".formatted(queue, part, group));
    }
  }

  /** Whether some group may pop from all partitions of a queue. */
  public boolean consumesAllPartitions(String queue) {
    return has(grant -> grant.allows(Kind.QUEUE, Op.CONSUME, queue, null));
  }

  /** Requires {@code consume} on any queue. */
  public void requireConsumer() {
    if (!has(grant -> grant.ops().contains(Op.CONSUME))) {
      throw denied("consume on any queue");
    }
  }

  /** Whether any grant for messages names a queue. */
  public boolean hasQueue(String queue) {
    return !isLimited()
        || has(grant -> grant.kind() == Kind.QUEUE && Grant.fits(grant.name(), queue));
  }

  /** Requires what {@link #hasQueue} asks. */
  public void requireQueue(String queue) {
    if (!hasQueue(queue)) {
      throw denied("produce or consume on queue '%s'".formatted(queue));
    }
  }

  /** Requires {@code produce} for a partition, or {@code consume} there for any group. */
  public void requirePartition(String queue, String partition) {
    if (!has(
        grant ->
            grant.allows(Kind.QUEUE, Op.PRODUCE, queue, partition)
                || grant.allows(Kind.QUEUE, Op.CONSUME, queue, partition))) {
      throw denied("produce or consume on queue '%s', partition '%s'".formatted(queue, partition));
    }
  }

  /** Requires one of the chosen operations by a grant for all partitions and groups of a queue. */
  public void requireWholeQueue(String queue, boolean produce, boolean consume) {
    if (isLimited()
        && !(produce && hasForGroup(Op.PRODUCE, queue, null, null))
        && !(consume && hasForGroup(Op.CONSUME, queue, null, null))) {
      var ops = produce && consume ? "produce or consume" : produce ? "produce" : "consume";
      throw denied("%s on queue '%s', all partitions and groups".formatted(ops, queue));
    }
  }

  /** Requires the grant to write, or else to read, a timer. */
  public void requireTimer(String queue, String key, boolean writes) {
    requireEntry(Kind.TIMERS, queue, key, writes ? Op.WRITE : Op.READ);
  }

  /** Requires the grant to write, or else to read, a key-value pair. */
  public void requirePair(String namespace, String key, boolean writes) {
    requireEntry(Kind.KV, namespace, key, writes ? Op.WRITE : Op.READ);
  }

  /** Whether the value of a key-value pair may be shown. */
  public boolean mayReadPair(String namespace, String key) {
    return has(grant -> grant.allows(Kind.KV, Op.READ, namespace, key));
  }

  private void requireEntry(Kind kind, String name, String key, Op op) {
    if (!has(grant -> grant.allows(kind, op, name, key))) {
      throw denied("%s on %s '%s', key '%s'".formatted(op.word, kind.field, name, key));
    }
  }

  private boolean hasForGroup(Op op, String queue, String partition, String group) {
    return has(grant ->
        grant.allows(Kind.QUEUE, op, queue, partition) && Grant.fits(grant.group(), group));
  }

  private boolean has(Predicate<Grant> wanted) {
    return !isLimited() || find(wanted) != null;
  }

  private Grant find(Predicate<Grant> wanted) {
    for (var grant : grants) {
      if (wanted.test(grant)) {
        return grant;
      }
    }
    return null;
  }

  private static HttpProblem denied(String lacking) {
    return new HttpProblem(403, "this API key has no grant to " + lacking, "scope_denied");
  }
}
