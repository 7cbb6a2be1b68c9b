package dev.queencell.proxy.features.sqs;

import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.edge.Refusals;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Translates the proxy's own refusals into SQS errors, and SQS errors into refusals. */
final class SqsErrors {
  private static final Map<String, SqsError> BY_CODE =
      Arrays.stream(SqsError.values())
          .collect(Collectors.toUnmodifiableMap(SqsErrors::code, e -> e));

  private SqsErrors() {}

  static HttpProblem unknownPair() {
    return problem(
        SqsError.INVALID_CLIENT_TOKEN_ID.because(
            "the access key id does not belong to an active API key with SQS credentials"));
  }

  /** An error that only SQS has, as a refusal that is counted and paced like any other. */
  static HttpProblem problem(SqsException refusal) {
    return new HttpProblem(refusal.error().status(), refusal.getMessage(), code(refusal.error()));
  }

  /**
   * Translates a refusal into an SQS error.
   *
   * @param action null when it is not known
   */
  static SqsException of(HttpProblem problem, SqsAction action) {
    return error(problem, action).because(problem.getMessage().replace(Refusals.TIMEOUT, ""));
  }

  private static SqsError error(HttpProblem problem, SqsAction action) {
    var code = problem.code() == null ? "" : problem.code();
    if (BY_CODE.containsKey(code)) {
      return BY_CODE.get(code);
    }
    return switch (problem.status()) {
      case 401 -> SqsError.INVALID_CLIENT_TOKEN_ID;
      case 403 -> code.endsWith("quota_exceeded") ? SqsError.OVER_LIMIT : SqsError.ACCESS_DENIED;
      case 413 ->
          action == SqsAction.SEND_MESSAGE_BATCH
              ? SqsError.BATCH_REQUEST_TOO_LONG
              : SqsError.INVALID_PARAMETER_VALUE;
      case 429 -> SqsError.REQUEST_THROTTLED;
      case 500 -> SqsError.INTERNAL_FAILURE;
      case 502, 503, 504 -> SqsError.SERVICE_UNAVAILABLE;
      default -> SqsError.INVALID_PARAMETER_VALUE;
    };
  }

  private static String code(SqsError error) {
    return "sqs_" + error.name().toLowerCase(Locale.ROOT);
  }
}
