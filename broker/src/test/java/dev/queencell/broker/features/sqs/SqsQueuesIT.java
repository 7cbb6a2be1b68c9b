package dev.queencell.broker.features.sqs;

import static dev.queencell.broker.features.sqs.SqsClient.arn;
import static dev.queencell.broker.features.sqs.SqsClient.errorOf;
import static dev.queencell.broker.features.sqs.SqsClient.fields;
import static dev.queencell.broker.features.sqs.SqsClient.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.api.auth.Tokens;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the SQS wire protocols, and the actions on whole queues. */
class SqsQueuesIT extends SqsCase {
  private static final String BAD_NAME = "400 InvalidAttributeName";
  private static final String BAD_VALUE = "400 InvalidAttributeValue";

  private String create(String name, String more) {
    return sqs.error("CreateQueue", json(more).put("QueueName", name));
  }

  private String set(String queue, String attribute, String value) {
    return sqs.error("SetQueueAttributes", sqs.setting(queue, attribute, value));
  }

  private static List<String> names(JsonNode urls) {
    return urls.valueStream().map(url -> url.stringValue().replaceAll(".*/", "")).toList();
  }

  @Test
  void aQueueHasAUrlAndAnArnOfWhichOnlyTheNameCounts() {
    assertEquals(
        sqs.url("new"), fields(sqs.call("CreateQueue", null, "'QueueName':'new'"), "QueueUrl"));
    var proxied =
        sqs.with(SqsHeaders.ORIGIN, "https://sqs.example").with(SqsHeaders.REGION, "eu-1");
    var found = proxied.call("GetQueueUrl", null, "'QueueName':'q','QueueOwnerAWSAccountId':'1'");
    assertEquals("https://sqs.example/000000000000/q", fields(found, "QueueUrl"));
    assertEquals("arn:aws:sqs:eu-1:000000000000:q", fields(proxied.attributes(Q), "QueueArn"));
    var signed =
        sqs.with("Authorization", "AWS4-HMAC-SHA256 Credential=K/20260101/ap-2/sqs/aws4_request");
    assertEquals("arn:aws:sqs:ap-2:000000000000:q", fields(signed.attributes(Q), "QueueArn"));
    for (var url : List.of("q", "https://elsewhere/123456789012/q", sqs.url("q/"))) {
      assertEquals(OK, sqs.error("ListQueueTags", Json.object().put("QueueUrl", url)), url);
    }
    assertEquals(MISSING, sqs.error("ListQueueTags", null, ""));
  }

  @Test
  void noCallButCreateQueueMakesAQueue() {
    var all = "'MessageBody':'x','ReceiptHandle':'h','VisibilityTimeout':1";
    for (var action :
        List.of(
            "SendMessage",
            "SendMessageBatch",
            "ReceiveMessage",
            "DeleteMessage",
            "DeleteMessageBatch",
            "ChangeMessageVisibility",
            "GetQueueAttributes",
            "SetQueueAttributes",
            "TagQueue",
            "UntagQueue",
            "ListQueueTags",
            "PurgeQueue",
            "DeleteQueue",
            "ListDeadLetterSourceQueues")) {
      assertEquals(NO_QUEUE, sqs.error(action, "none", all), action);
    }
    assertEquals(NO_QUEUE, sqs.error("GetQueueUrl", null, "'QueueName':'none'"));
    assertEquals(2, cell.count("queen.queues WHERE tenant = '" + sqs.tenant() + "'"));
  }

  @Test
  void aFormWorksByGetAndAtTheQueuesPath() {
    var path = "/000000000000/q";
    var sent = sqs.http().get(path + "?Action=SendMessage&MessageBody=a+%C3%A9");
    assertTrue(SqsClient.result("SendMessage", sent.body()).has("MessageId"));
    var count = path + "?Action=GetQueueAttributes&AttributeName=ApproximateNumberOfMessages";
    assertEquals(
        json("'Attributes':{'ApproximateNumberOfMessages':'1'}"),
        SqsClient.result("GetQueueAttributes", sqs.http().get(count).body()));
    for (var action : List.of("CreateQueue&QueueName=x", "ListQueues", "Fly")) {
      assertEquals("400 InvalidAction", errorOf(sqs.http().get(path + "?Action=" + action)));
    }
    var none = sqs.http().get(path);
    assertEquals("404 <UnknownOperationException/>", none.status() + " " + none.body());
  }

  @Test
  void aForeignPageCausesNoAction() {
    var link = sqs.http().with("Sec-Fetch-Site", "cross-site").with("Sec-Fetch-Mode", "navigate");
    assertEquals("403 AccessDenied", errorOf(link.get("/000000000000/q?Action=DeleteQueue")));
    assertEquals(
        403, sqs.with("Origin", "http://evil.example").raw("DeleteQueue", sqs.on(Q, "")).status());
    assertEquals(OK, sqs.error("ListQueueTags", Q, ""));
  }

  @Test
  void otherActionsAreUnknownOrUnsupportedAndTheProxysActionWins() {
    assertEquals("400 InvalidAction", sqs.error("Fly", Q, ""));
    assertEquals("400 ~UnsupportedOperation", sqs.error("AddPermission", Q, ""));
    assertEquals(OK, sqs.with(SqsHeaders.ACTION, "ListQueueTags").error("DeleteQueue", Q, ""));
    assertEquals(OK, sqs.error("ListQueueTags", Q, ""));
  }

  @Test
  void aNameHasItsCharactersAndEndsInFifoExactlyForAFifoQueue() {
    var fifo = "'Attributes':{'FifoQueue':'True'}";
    assertEquals(OK, create("a-_Z9".repeat(16), ""));
    assertEquals(OK, create("f".repeat(75) + ".fifo", fifo));
    for (var name : List.of("", "x".repeat(81), "a b", "a.b", "é", "a/b", "x.fifo")) {
      assertEquals(INVALID, create(name, ""), name);
    }
    for (var name : List.of("plain", ".fifo", "f".repeat(76) + ".fifo")) {
      assertEquals(INVALID, create(name, fifo), name);
    }
    assertEquals(MISSING, sqs.error("CreateQueue", null, ""));
  }

  @Test
  void creatingAgainSucceedsWhileTheNamedAttributesAreEqual() {
    sqs.create("x", "'DelaySeconds':'5'");
    assertEquals(OK, create("x", ""));
    assertEquals(OK, create("x", "'Attributes':{'DelaySeconds':'5','VisibilityTimeout':'30'}"));
    assertEquals("400 QueueAlreadyExists", create("x", "'Attributes':{'DelaySeconds':'6'}"));
  }

  @Test
  void aNativeQueueIsNotSeenButTakesItsNameAndCountsInThePlan() {
    cell.api.as(sqs.tenant()).post("configure", "{\"queue\":\"native\"}");
    assertEquals("400 QueueAlreadyExists", create("native", ""));
    assertEquals(NO_QUEUE, sqs.error("DeleteQueue", "native", ""));
    assertEquals(List.of(Q, FIFO), names(sqs.call("ListQueues", null, "").get("QueueUrls")));
    var capped = sqs.with(SqsHeaders.QUEUES_MAX, 3);
    assertEquals("403 OverLimit", capped.error("CreateQueue", null, "'QueueName':'fourth'"));
    assertEquals(OK, capped.error("CreateQueue", null, "'QueueName':'q'"));
  }

  @Test
  void aNativeConfigureCallChangesAttributesButNotTheKindOfQueue() {
    var configure = "{\"queue\":\"q\",\"options\":{%s}}";
    var api = cell.api;
    assertEquals(
        200,
        api.as(sqs.tenant()).post("configure", configure.formatted("\"leaseTime\":7")).status());
    assertEquals("7", fields(sqs.attributes(Q), "VisibilityTimeout"));
    assertEquals(
        400,
        api.as(sqs.tenant())
            .post("configure", configure.formatted("\"delivery\":\"span\""))
            .status());
  }

  @Test
  void aNewRetentionAlsoSetsTheTtlOfAnSqsQueueUnlessTheCallSendsOne() {
    assertEquals(86_400, ttlAfter(Q, "'retentionSeconds':86400"));
    assertEquals(70, ttlAfter(Q, "'retentionSeconds':600,'ttl':70"));
    assertEquals(70, ttlAfter(Q, "'retentionSeconds':600"));
    assertEquals(900, ttlAfter(Q, "'retentionSeconds':900"));
    assertEquals(0, ttlAfter("native", "'retentionSeconds':900"));
  }

  private int ttlAfter(String queue, String options) {
    var body = json("'queue':'%s','options':{%s}".formatted(queue, options)).toString();
    return cell.api.as(sqs.tenant()).post("configure", body).json().at("/options/ttl").intValue();
  }

  @Test
  void queuesAreListedByPrefixAndInPages() {
    List.of("p2", "p1", "p3").forEach(name -> sqs.create(name, ""));
    var all = sqs.call("ListQueues", null, "'QueueNamePrefix':'p'");
    assertEquals(List.of("p1", "p2", "p3"), names(all.get("QueueUrls")));
    assertFalse(all.has("NextToken"));
    var page = json("'QueueNamePrefix':'p','MaxResults':2");
    var first = sqs.call("ListQueues", page);
    assertEquals(List.of("p1", "p2"), names(first.get("QueueUrls")));
    var last = sqs.call("ListQueues", page.set("NextToken", first.get("NextToken")));
    assertEquals(List.of("p3"), names(last.get("QueueUrls")));
    assertFalse(last.has("NextToken"));
    assertEquals(json(""), sqs.call("ListQueues", null, "'QueueNamePrefix':'P'"));
    for (var bad : List.of("'MaxResults':0", "'MaxResults':1001", "'NextToken':'!'")) {
      assertEquals(INVALID, sqs.error("ListQueues", null, bad), bad);
    }
  }

  @Test
  void aNewQueueHasTheDefaults() {
    var standard = sqs.attributes(Q);
    assertEquals(
        "30 0 0 1048576 345600 true - - -",
        fields(
            standard,
            "VisibilityTimeout",
            "DelaySeconds",
            "ReceiveMessageWaitTimeSeconds",
            "MaximumMessageSize",
            "MessageRetentionPeriod",
            "SqsManagedSseEnabled",
            "FifoQueue",
            "RedrivePolicy",
            "Policy"));
    assertEquals(
        "true false queue perQueue",
        fields(
            sqs.attributes(FIFO),
            "FifoQueue",
            "ContentBasedDeduplication",
            "DeduplicationScope",
            "FifoThroughputLimit"));
    assertEquals(cell.nowMs() / 1_000.0, standard.get("CreatedTimestamp").asDouble(), 120);
    assertEquals(json(""), sqs.call("GetQueueAttributes", Q, ""));
    assertEquals(BAD_NAME, sqs.error("GetQueueAttributes", Q, "'AttributeNames':['Colour']"));
    assertEquals(BAD_NAME, sqs.error("GetQueueAttributes", Q, "'AttributeNames':['FifoQueue']"));
  }

  @Test
  void whatIsSetReadsBackEqualAlsoAfterARestart() {
    var values =
        Map.ofEntries(
            Map.entry("VisibilityTimeout", "0"),
            Map.entry("DelaySeconds", "900"),
            Map.entry("ReceiveMessageWaitTimeSeconds", "20"),
            Map.entry("MaximumMessageSize", "1024"),
            Map.entry("MessageRetentionPeriod", "60"),
            Map.entry("SqsManagedSseEnabled", "false"),
            Map.entry("Policy", "{\"Version\": \"2012-10-17\"}"),
            Map.entry("RedriveAllowPolicy", "{\"redrivePermission\":\"denyAll\"}"),
            Map.entry("KmsMasterKeyId", "alias/k"),
            Map.entry("KmsDataKeyReusePeriodSeconds", "60"),
            Map.entry("ContentBasedDeduplication", "true"),
            Map.entry("DeduplicationScope", "messageGroup"),
            Map.entry("FifoThroughputLimit", "perMessageGroupId"));
    cell.pass(5);
    values.forEach((name, value) -> assertEquals(OK, set(FIFO, name, value), name));
    cell.reload();
    var read = sqs.attributes(FIFO);
    values.forEach((name, value) -> assertEquals(value, fields(read, name), name));
    assertTrue(
        read.get("LastModifiedTimestamp").asLong() >= read.get("CreatedTimestamp").asLong() + 4);
    assertEquals(OK, set(FIFO, "Policy", ""));
    assertFalse(sqs.attributes(FIFO).has("Policy"));
  }

  @Test
  void anAttributeBeyondItsBoundsOrOfAnotherKindIsRefused() {
    for (var bad :
        List.of(
            "VisibilityTimeout=43201",
            "VisibilityTimeout=-1",
            "VisibilityTimeout=x",
            "DelaySeconds=901",
            "ReceiveMessageWaitTimeSeconds=21",
            "MaximumMessageSize=1023",
            "MaximumMessageSize=1048577",
            "MessageRetentionPeriod=59",
            "MessageRetentionPeriod=1209601",
            "FifoQueue=false",
            "Policy=[",
            "ContentBasedDeduplication=1",
            "DeduplicationScope=all")) {
      var parts = bad.split("=", 2);
      assertEquals(BAD_VALUE, set(FIFO, parts[0], parts[1]), bad);
    }
    for (var name : List.of("Colour", "QueueArn", "FifoQueue", "ContentBasedDeduplication")) {
      assertEquals(BAD_NAME, set(Q, name, "true"), name);
    }
    assertEquals(BAD_VALUE, create("x", "'Attributes':{'DelaySeconds':'901'}"));
    assertEquals(MISSING, sqs.error("SetQueueAttributes", Q, ""));
  }

  @Test
  void thePlanLowersTheDefaultsAndBoundsOfSizeAndRetention() {
    var free =
        sqs.with(SqsHeaders.PAYLOAD_BYTES_MAX, 2048).with(SqsHeaders.RETENTION_SECONDS_MAX, 600);
    free.create("x", "");
    assertEquals(
        "2048 600", fields(free.attributes("x"), "MaximumMessageSize", "MessageRetentionPeriod"));
    assertEquals(
        BAD_VALUE,
        free.error("SetQueueAttributes", free.setting("x", "MaximumMessageSize", "2049")));
    var refusal =
        free.raw("SetQueueAttributes", free.setting("x", "MessageRetentionPeriod", "1209600"));
    assertTrue(
        refusal.body().contains("the plan allows no more (max_retention_seconds)"), refusal.body());
    assertEquals(
        INVALID, free.error("SendMessage", free.on(Q, "").put("MessageBody", "x".repeat(2049))));
  }

  @Test
  void aRedrivePolicyNamesAnotherQueueOfTheSameKindThatAllowsIt() {
    sqs.create("dlq", "");
    var policy = "{'deadLetterTargetArn':'%s','maxReceiveCount':%s}";
    for (var target : List.of(arn("none"), arn(Q), arn(FIFO), "dlq")) {
      assertEquals(INVALID, set(Q, "RedrivePolicy", policy.formatted(target, 3)), target);
    }
    for (var count : List.of("0", "1001", "'x'", "1.5", "[")) {
      assertEquals(INVALID, set(Q, "RedrivePolicy", policy.formatted(arn("dlq"), count)), count);
    }
    assertEquals(INVALID, set(Q, "RedrivePolicy", "{'deadLetterTargetArn':'" + arn("dlq") + "'}"));
    var good = policy.formatted(arn("dlq"), "'3'");
    var byQueue = "{'redrivePermission':'byQueue','sourceQueueArns':['%s']}";
    for (var closed : List.of("{'redrivePermission':'denyAll'}", byQueue.formatted(arn("other")))) {
      assertEquals(OK, set("dlq", "RedriveAllowPolicy", closed));
      assertEquals(INVALID, set(Q, "RedrivePolicy", good));
    }
    assertEquals(INVALID, set("dlq", "RedriveAllowPolicy", "{'redrivePermission':'byQueue'}"));
    assertEquals(OK, set("dlq", "RedriveAllowPolicy", byQueue.formatted(arn(Q))));
    assertEquals(OK, set(Q, "RedrivePolicy", good));
    assertEquals(good.replace('\'', '"'), fields(sqs.attributes(Q), "RedrivePolicy"));
    assertEquals(
        List.of(Q), names(sqs.call("ListDeadLetterSourceQueues", "dlq", "").get("queueUrls")));
    assertEquals(OK, set(Q, "RedrivePolicy", ""));
    assertFalse(sqs.attributes(Q).has("RedrivePolicy"));
    assertTrue(sqs.call("ListDeadLetterSourceQueues", "dlq", "").path("queueUrls").isEmpty());
  }

  @Test
  void tagsAreAddedReplacedAndRemoved() {
    assertEquals(json(""), sqs.call("ListQueueTags", Q, ""));
    assertEquals(OK, create("x", "'tags':{'a':'1','b':'2'}"));
    sqs.call("TagQueue", "x", "'Tags':{'b':'<&>','c':''}");
    sqs.call("UntagQueue", "x", "'TagKeys':['a','unknown']");
    assertEquals(json("'Tags':{'b':'<&>','c':''}"), sqs.call("ListQueueTags", "x", ""));
    var many = sqs.on("x", "");
    for (int i = 0; i < 49; i++) {
      many.withObjectProperty("Tags").put("k" + i, "v");
    }
    assertEquals(INVALID, sqs.error("TagQueue", many));
    assertEquals(OK, sqs.error("TagQueue", many.put("QueueUrl", Q)));
    for (var bad :
        List.of(
            "'':'v'",
            "'" + "k".repeat(129) + "':'v'",
            "'k':'" + "v".repeat(257) + "'",
            "'k':'\\u0000'")) {
      assertEquals(INVALID, sqs.error("TagQueue", "x", "'Tags':{" + bad + "}"), bad);
    }
    assertEquals(MISSING, sqs.error("TagQueue", Q, ""));
    assertEquals(MISSING, sqs.error("UntagQueue", Q, ""));
  }

  @Test
  void aDeletedNameIsTakenForAMinuteAndItsEntriesExpire() {
    var first = sqs.sendInGroup(FIFO, "a", "a1");
    sqs.call("DeleteQueue", FIFO, "");
    assertEquals(NO_QUEUE, sqs.error("DeleteQueue", FIFO, ""));
    cell.reload();
    assertEquals("400 ~QueueDeletedRecently", create(FIFO, "'Attributes':{'FifoQueue':'true'}"));
    cell.pass(60);
    sqs.create(FIFO, "");
    assertEquals("0 0 0", sqs.counts(FIFO));
    assertFalse(first.equals(sqs.sendInGroup(FIFO, "a", "a1")), "the new queue knows no old id");
    cell.pass(310);
    Await.until(
        "the entries are pruned",
        () -> cell.count("queen.entries WHERE tenant = '" + sqs.tenant() + "'") == 0);
  }

  @Test
  void aBrokerThatChecksTokensHoldsEachActionToItsLevel() {
    var auth = Tokens.config("HS256", Tokens.SECRET, null, null);
    var gates =
        new GatesFixture(cell.engine, null, GatesFixture.switches(), auth, PayloadCipher.NONE);
    try (var guarded = new ApiFixture(cell.engine, gates)) {
      var stranger = new SqsClient(guarded, sqs.tenant(), protocol, Map.of());
      var send = "'MessageBody':'x'";
      assertEquals("403 MissingAuthenticationToken", stranger.error("SendMessage", Q, send));
      assertEquals(
          "403 InvalidClientTokenId",
          stranger.with("Authorization", "Bearer x").error("SendMessage", Q, send));
      var writer =
          stranger
              .with("Authorization", "AWS4-HMAC-SHA256 x")
              .with("X-Amz-Security-Token", Tokens.of("write-only"));
      // The second round meets the token among those that were verified before.
      for (int round = 0; round < 2; round++) {
        assertEquals(OK, writer.error("SendMessage", Q, send));
        assertEquals(OK, writer.error("GetQueueUrl", null, "'QueueName':'q'"));
        assertEquals("403 AccessDenied", writer.error("ReceiveMessage", Q, ""));
      }
      var worker = stranger.with("Authorization", "Bearer " + Tokens.of("read-write"));
      assertEquals("403 AccessDenied", worker.error("PurgeQueue", Q, ""));
      assertEquals(
          BAD_VALUE,
          worker.error("SetQueueAttributes", worker.setting(Q, "SqsManagedSseEnabled", "true")));
    }
  }

  @Test
  void aBodyThatIsMalformedIsRefusedInItsProtocol() {
    var malformed = sqs.http().with("X-Amz-Target", "AmazonSQS.SendMessage").post("/", "{");
    var response = malformed;
    assertEquals(
        "com.amazonaws.sqs#InvalidParameterValueException", fields(response.json(), "__type"));
    assertEquals(INVALID, errorOf(sqs.http().post("/", "Action=%")));
  }
}
