package dev.queencell.api.header;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The table of the internal {@code x-queen-} HTTP headers between proxy and broker. Each entry
 * defines when its header is sent, and which plan limit it carries, if any. The proxy strips all
 * request headers of this table from clients' requests. A standby broker forwards all of them, both
 * ways.
 */
public enum InternalHeader {
  /** The tenant's id and, after a semicolon, the encoded grants of an API key that has some. */
  TENANT("x-queen-tenant", Use.REQUEST),
  /** The client's address and, after a blank, the name of its API key. */
  CALLER("x-queen-caller", Use.REQUEST),
  /** The id of a pop's lease, or of a push; the same in every retry. */
  LEASE("x-queen-lease", Use.REQUEST),
  /** Set by a standby, so that two standbys don't forward a request in a loop. */
  FORWARDED("x-queen-forwarded", Use.REQUEST),
  /** With a configure call whose key may create a queue, but not change one. */
  DECLARE_ONLY("x-queen-declare-only", Use.REQUEST),
  /** With the lookup of a job by a key that may only produce, and so sees no groups or errors. */
  PRODUCE_ONLY("x-queen-produce-only", Use.REQUEST),
  /** With the pops and acknowledgements of the deliverer, see {@code TargetCall}. */
  TARGET("x-queen-target", Use.REQUEST),
  /** With the reading of targets, from a proxy that calls none. */
  TARGETS_OFF("x-queen-targets-off", Use.REQUEST),
  PLAN(PlanHeaders.CODE, Use.REQUEST),

  DEFAULT_RETENTION(
      PlanHeaders.DEFAULT_RETENTION_SECONDS, Use.STORED_LIMIT, PlanLimit.DEFAULT_RETENTION_SECONDS),
  QUEUES(PlanHeaders.QUEUES_MAX, Use.STORED_LIMIT, PlanLimit.MAX_QUEUES),
  PARTITIONS(PlanHeaders.PARTITIONS_MAX, Use.STORED_LIMIT, PlanLimit.MAX_PARTITIONS_PER_QUEUE),
  MESSAGE_GROUPS(PlanHeaders.MESSAGE_GROUPS_MAX, Use.STORED_LIMIT, PlanLimit.MAX_MESSAGE_GROUPS),
  RETAINED_BYTES(PlanHeaders.RETAINED_BYTES_MAX, Use.STORED_LIMIT, PlanLimit.MAX_RETAINED_BYTES),
  OPEN_MESSAGES(PlanHeaders.OPEN_MESSAGES_MAX, Use.STORED_LIMIT, PlanLimit.MAX_OPEN_MESSAGES),
  SHADOW_QUEUES(PlanHeaders.SHADOW_QUEUES_MAX, Use.SHADOW_LIMIT, PlanLimit.MAX_QUEUES),
  SHADOW_PARTITIONS(
      PlanHeaders.SHADOW_PARTITIONS_MAX, Use.SHADOW_LIMIT, PlanLimit.MAX_PARTITIONS_PER_QUEUE),
  GROUPS(PlanHeaders.GROUPS_MAX, Use.LIMIT, PlanLimit.MAX_GROUPS),
  SCHEDULES(PlanHeaders.SCHEDULES_MAX, Use.TIMER_LIMIT, PlanLimit.MAX_SCHEDULES),
  PAYLOAD_BYTES(SqsHeaders.PAYLOAD_BYTES_MAX, Use.SQS_LIMIT, PlanLimit.MAX_PAYLOAD_BYTES),
  RETENTION(SqsHeaders.RETENTION_SECONDS_MAX, Use.SQS_LIMIT, PlanLimit.MAX_RETENTION_SECONDS),

  SQS_ACTION(SqsHeaders.ACTION, Use.REQUEST),
  SQS_ORIGIN(SqsHeaders.ORIGIN, Use.REQUEST),
  SQS_REGION(SqsHeaders.REGION, Use.REQUEST),
  SQS_SENDER(SqsHeaders.SENDER, Use.REQUEST),
  SQS_BATCH_MAX(SqsHeaders.BATCH_MAX, Use.REQUEST),
  SQS_WAIT_MS_MAX(SqsHeaders.WAIT_MS_MAX, Use.REQUEST),

  DONE(HttpProblem.DONE_HEADER, Use.RESPONSE),
  SQS_MESSAGES(SqsHeaders.MESSAGES, Use.RESPONSE),
  SQS_LIMIT(SqsHeaders.LIMIT, Use.RESPONSE),
  LIMITED(PlanHeaders.LIMITED, Use.PUBLIC_RESPONSE),
  /** The inputs of a request that had no effect. */
  IGNORED("x-queen-ignored", Use.PUBLIC_RESPONSE),
  /** The stored bytes that a search has read, which the proxy meters. */
  SCANNED_BYTES("x-queen-scanned-bytes", Use.PUBLIC_RESPONSE);

  /**
   * The requests or responses with which an internal header is sent. The header of a limit is left
   * out while that limit does not apply.
   */
  public enum Use {
    /** With the requests for which its sender has a value. */
    REQUEST,
    /** With every request. */
    LIMIT,
    /** With pops and writes. The broker stores the value with the tenant. */
    STORED_LIMIT,
    /** With pops and writes in shadow mode. The broker reports an excess, and refuses nothing. */
    SHADOW_LIMIT,
    /** With the requests that may set a timer. */
    TIMER_LIMIT,
    /** With the SQS calls that neither receive nor settle messages. */
    SQS_LIMIT,
    /** With a response, as far as the proxy. */
    RESPONSE,
    /** With a response, as far as the client. */
    PUBLIC_RESPONSE;

    public boolean isOfResponse() {
      return this == RESPONSE || this == PUBLIC_RESPONSE;
    }

    public boolean isOfRequest() {
      return !isOfResponse();
    }
  }

  public static final List<InternalHeader> ALL = List.of(values());

  /** The name on the wire, in lower case. */
  public final String field;

  public final Use use;

  /** The limit whose value the header carries; null for another header. */
  public final PlanLimit limit;

  InternalHeader(String field, Use use) {
    this(field, use, null);
  }

  InternalHeader(String field, Use use, PlanLimit limit) {
    this.field = field;
    this.use = use;
    this.limit = limit;
  }

  /** The names of the headers of some uses, followed by further names. */
  public static List<String> fields(Predicate<Use> uses, String... further) {
    var own = ALL.stream().filter(header -> uses.test(header.use)).map(header -> header.field);
    return Stream.concat(own, Stream.of(further)).toList();
  }
}
