package dev.queencell.api.sqs;

/**
 * The SQS errors, each with its type, code and HTTP status. An AWS SDK chooses its exception class
 * by the type and the exception's error code by the code; the Query protocol has only the code.
 */
public enum SqsError {
  QUEUE_DOES_NOT_EXIST("QueueDoesNotExist", "AWS.SimpleQueueService.NonExistentQueue", 400),
  QUEUE_NAME_EXISTS("QueueNameExists", "QueueAlreadyExists", 400),
  QUEUE_DELETED_RECENTLY("QueueDeletedRecently", Code.PREFIXED, 400),
  PURGE_QUEUE_IN_PROGRESS("PurgeQueueInProgress", Code.PREFIXED, 403),
  INVALID_PARAMETER_VALUE("InvalidParameterValueException", "InvalidParameterValue", 400),
  MISSING_PARAMETER("MissingRequiredParameterException", "MissingParameter", 400),
  INVALID_ATTRIBUTE_NAME("InvalidAttributeName", Code.SAME, 400),
  INVALID_ATTRIBUTE_VALUE("InvalidAttributeValue", Code.SAME, 400),
  INVALID_MESSAGE_CONTENTS("InvalidMessageContents", Code.SAME, 400),
  RECEIPT_HANDLE_IS_INVALID("ReceiptHandleIsInvalid", Code.SAME, 400),
  INVALID_ACTION("InvalidAction", Code.SAME, 400),
  /** A request that names no action. */
  UNKNOWN_OPERATION("UnknownOperationException", Code.SAME, 404),
  EMPTY_BATCH_REQUEST("EmptyBatchRequest", Code.PREFIXED, 400),
  TOO_MANY_ENTRIES_IN_BATCH_REQUEST("TooManyEntriesInBatchRequest", Code.PREFIXED, 400),
  BATCH_ENTRY_IDS_NOT_DISTINCT("BatchEntryIdsNotDistinct", Code.PREFIXED, 400),
  INVALID_BATCH_ENTRY_ID("InvalidBatchEntryId", Code.PREFIXED, 400),
  BATCH_REQUEST_TOO_LONG("BatchRequestTooLong", Code.PREFIXED, 400),
  UNSUPPORTED_OPERATION("UnsupportedOperation", Code.PREFIXED, 400),
  RESOURCE_NOT_FOUND("ResourceNotFoundException", Code.SAME, 404),
  MISSING_AUTHENTICATION_TOKEN("MissingAuthenticationToken", Code.SAME, 403),
  INVALID_CLIENT_TOKEN_ID("InvalidClientTokenId", Code.SAME, 403),
  SIGNATURE_DOES_NOT_MATCH("SignatureDoesNotMatch", Code.SAME, 403),
  INCOMPLETE_SIGNATURE("IncompleteSignature", Code.SAME, 400),
  REQUEST_EXPIRED("RequestExpired", Code.SAME, 400),
  ACCESS_DENIED("AccessDenied", Code.SAME, 403),
  OVER_LIMIT("OverLimit", Code.SAME, 403),
  REQUEST_THROTTLED("RequestThrottled", Code.SAME, 503),
  SERVICE_UNAVAILABLE("ServiceUnavailable", Code.SAME, 503),
  INTERNAL_FAILURE("InternalFailure", Code.SAME, 500);

  /**
   * How an SQS error's code is derived from its type: the same text, or prefixed with {@code
   * AWS.SimpleQueueService}.
   */
  private enum Code {
    SAME,
    PREFIXED
  }

  private static final int SERVER_ERROR = 500;

  private final String type;
  private final String code;
  private final int status;

  SqsError(String type, Code code, int status) {
    this(type, code == Code.SAME ? type : "AWS.SimpleQueueService." + type, status);
  }

  SqsError(String type, String code, int status) {
    this.type = type;
    this.code = code;
    this.status = status;
  }

  /** This error with a text for people, ready to be thrown. */
  public SqsException because(String text) {
    return new SqsException(this, text);
  }

  public String type() {
    return type;
  }

  public String code() {
    return code;
  }

  public int status() {
    return status;
  }

  public boolean isSenderFault() {
    return status < SERVER_ERROR;
  }
}
