package dev.queencell.proxy.edge;

import dev.queencell.api.json.Members;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.http.Headers;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Numbers;
import dev.queencell.proxy.limit.Denial;
import java.util.Objects;

/**
 * The response of a broker that can't serve requests at present, because it is loading, is a
 * standby, has lost its database, or has a token that the proxy does not know yet.
 *
 * @param trouble whether the request may have been executed, which decides about a retry; null when
 *     it is not to be retried
 * @param problem the error for the client if no retry succeeds; never contains an internal address
 */
record BrokerRefusal(Trouble trouble, HttpProblem problem) {

  private static final int UNAVAILABLE = 503;

  /** A standby's redirect to the owner; it names an internal address, so no tenant may see it. */
  private static final int ELSEWHERE = 307;

  /** It refuses the proxy's token, as a restored broker does. The tenant's API key is valid. */
  private static final int UNAUTHORIZED = 401;

  /** The code for a retried push that deduplication can't cover; another retry would not help. */
  private static final String IN_DOUBT_CODE = "in_doubt";

  static boolean isOne(int status) {
    return status == UNAVAILABLE || status == ELSEWHERE || status == UNAUTHORIZED;
  }

  /**
   * The limit on queues, partitions or storage that a response names as exceeded; null for none.
   */
  static Denial.Reason exceededCap(Headers response) {
    var limit = response.get(PlanHeaders.LIMITED);
    if (PlanLimit.MAX_QUEUES.column().equals(limit)) {
      return Denial.Reason.QUEUES;
    }
    if (PlanLimit.MAX_RETAINED_BYTES.column().equals(limit)) {
      return Denial.Reason.STORAGE;
    }
    return PlanLimit.MAX_PARTITIONS_PER_QUEUE.column().equals(limit)
        ? Denial.Reason.PARTITIONS
        : null;
  }

  /**
   * Parses a broker's refusal.
   *
   * @param done value of {@link HttpProblem#DONE_HEADER}; null for none
   * @param retryAfter value of the header; null for none
   */
  static BrokerRefusal of(int status, String done, String retryAfter, byte[] body) {
    var error = Members.of(body, "error", "code");
    var text = Objects.requireNonNullElse(error.text("error"), "the broker is not available");
    var code = error.text("code");
    Trouble trouble = null;
    if (status == ELSEWHERE) {
      trouble = Trouble.REFUSED;
      text = "another broker is taking over";
      code = "standby";
    } else if (status == UNAUTHORIZED) {
      text = "the broker does not accept the proxy's token";
      code = "bad_gateway";
    } else if (done != null && !IN_DOUBT_CODE.equals(code)) {
      trouble = done.equals("no") ? Trouble.REFUSED : Trouble.IN_DOUBT;
    }
    int seconds = (int) Numbers.parse(retryAfter, 0, Integer.MAX_VALUE).orElse(0);
    var problem = Refusals.retryable(UNAVAILABLE, text, code, seconds);
    return new BrokerRefusal(trouble, problem);
  }
}
