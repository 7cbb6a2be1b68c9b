package dev.queencell.broker.features.sqs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.ApiFixture;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.ApiResponse;
import java.io.IOException;
import java.io.StringReader;
import java.net.URLEncoder;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.UUID;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Node;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A tenant's SQS client for both the Query and the JSON protocol. Tests write parameters and read
 * results as in the JSON protocol, with apostrophes for quotes; the client translates as an SDK
 * does.
 */
record SqsClient(ApiFixture api, UUID tenant, SqsProtocol protocol, Map<String, String> headers) {
  private static final Map<String, String> LISTS_OF_RESULTS =
      Map.of(
          "Message", "Messages",
          "BatchResultErrorEntry", "Failed",
          "ListMessageMoveTasksResultEntry", "Results");

  SqsClient(ApiFixture api, SqsProtocol protocol) {
    this(api, UUID.randomUUID(), protocol, Map.of());
  }

  /** The same client with one more header field, as a proxy would add it. */
  SqsClient with(String header, Object value) {
    var more = new HashMap<>(headers);
    more.put(header, value.toString());
    return new SqsClient(api, tenant, protocol, more);
  }

  static ObjectNode json(String fields) {
    return (ObjectNode) Json.mapper().readTree("{" + fields.replace('\'', '"') + "}");
  }

  String url(String queue) {
    return "http://127.0.0.1:" + api.port() + "/000000000000/" + queue;
  }

  static String arn(String queue) {
    return "arn:aws:sqs:us-east-1:000000000000:" + queue;
  }

  /** The parameters of a call on a queue; on none for null. */
  ObjectNode on(String queue, String fields) {
    return queue == null ? json(fields) : json(fields).put("QueueUrl", url(queue));
  }

  /** A plain HTTP client with this client's tenant and headers. */
  ApiClient http() {
    var http = api.as(tenant);
    for (var header : headers.entrySet()) {
      http = http.with(header.getKey(), header.getValue());
    }
    return http;
  }

  ApiResponse raw(String action, ObjectNode parameters) {
    if (protocol == SqsProtocol.JSON) {
      return http()
          .with("Content-Type", "application/x-amz-json-1.0")
          .with("X-Amz-Target", "AmazonSQS." + action)
          .sendRaw("POST", "/", BodyPublishers.ofByteArray(Json.bytes(parameters)));
    }
    return http()
        .with("Content-Type", "application/x-www-form-urlencoded")
        .send(new ApiRequest("POST", "/", form(action, parameters)));
  }

  JsonNode call(String action, String queue, String fields) {
    return call(action, on(queue, fields));
  }

  /** The result of a call that must succeed. */
  JsonNode call(String action, ObjectNode parameters) {
    var response = raw(action, parameters);
    assertEquals(200, response.status(), response.body());
    assertEquals(protocol.contentType(), response.header("Content-Type"));
    assertNotNull(response.header("x-amzn-RequestId"));
    return protocol == SqsProtocol.JSON ? response.json() : result(action, response.body());
  }

  String error(String action, String queue, String fields) {
    return error(action, on(queue, fields));
  }

  /** The status and code of a refusal; "200" for a call that succeeds. */
  String error(String action, ObjectNode parameters) {
    return errorOf(raw(action, parameters));
  }

  static String errorOf(ApiResponse response) {
    if (response.status() == 200) {
      return "200";
    }
    var header = response.header("x-amzn-query-error");
    var code =
        header == null
            ? child(child(xml(response.body()), "Error"), "Code").getTextContent()
            : header.substring(0, header.indexOf(';'));
    return response.status() + " " + code.replace("AWS.SimpleQueueService.", "~");
  }

  void create(String queue, String attributes) {
    var all = json(attributes);
    if (queue.endsWith(".fifo")) {
      all.put("FifoQueue", "true");
    }
    call("CreateQueue", Json.object().put("QueueName", queue).set("Attributes", all));
  }

  /** The parameters that set one attribute, whose value may hold quotes. */
  ObjectNode setting(String queue, String attribute, String value) {
    return on(queue, "").set("Attributes", Json.object().put(attribute, value.replace('\'', '"')));
  }

  void redrive(String queue, String target, int maxReceiveCount) {
    var policy =
        "{'deadLetterTargetArn':'%s','maxReceiveCount':%d}".formatted(arn(target), maxReceiveCount);
    call("SetQueueAttributes", setting(queue, "RedrivePolicy", policy));
  }

  JsonNode attributes(String queue) {
    return call("GetQueueAttributes", queue, "'AttributeNames':['All']").get("Attributes");
  }

  /** The visible, hidden and delayed messages of a queue. */
  String counts(String queue) {
    var count = "ApproximateNumberOfMessages";
    return fields(attributes(queue), count, count + "NotVisible", count + "Delayed");
  }

  JsonNode send(String queue, String body, String fields) {
    return call("SendMessage", on(queue, fields).put("MessageBody", body));
  }

  /** Sends to a FIFO queue, with the body as deduplication id. */
  JsonNode sendInGroup(String queue, String group, String body) {
    return send(
        queue, body, "'MessageGroupId':'%s','MessageDeduplicationId':'%s'".formatted(group, body));
  }

  /** Up to ten messages with all their attributes, unless the fields say otherwise. */
  List<JsonNode> receive(String queue, String fields) {
    var parameters =
        on(
            queue,
            "'MaxNumberOfMessages':10,'AttributeNames':['All'],'MessageAttributeNames':['All']");
    return call("ReceiveMessage", parameters.setAll(json(fields)))
        .path("Messages")
        .valueStream()
        .toList();
  }

  List<String> bodies(String queue, String fields) {
    return bodies(receive(queue, fields));
  }

  static List<String> bodies(List<JsonNode> messages) {
    return messages.stream().map(message -> message.get("Body").stringValue()).toList();
  }

  String delete(String queue, JsonNode message) {
    return error("DeleteMessage", on(queue, "").set("ReceiptHandle", message.get("ReceiptHandle")));
  }

  String hide(String queue, JsonNode message, int seconds) {
    return error(
        "ChangeMessageVisibility",
        on(queue, "'VisibilityTimeout':" + seconds)
            .set("ReceiptHandle", message.get("ReceiptHandle")));
  }

  /** Some members as texts, joined by blanks; a dash for a missing one. */
  static String fields(JsonNode object, String... names) {
    var joined = new StringJoiner(" ");
    for (var name : names) {
      joined.add(object.has(name) ? object.get(name).asString() : "-");
    }
    return joined.toString();
  }

  /** The same of each element of a list. */
  static List<String> each(JsonNode list, String... names) {
    return list.valueStream().map(element -> fields(element, names)).toList();
  }

  static String form(String action, ObjectNode parameters) {
    var form = new StringJoiner("&").add("Action=" + action).add("Version=2012-11-05");
    flatten(action, "", parameters, form);
    return form.toString();
  }

  private static void flatten(String action, String name, JsonNode value, StringJoiner form) {
    if (value.isValueNode()) {
      form.add(name + "=" + URLEncoder.encode(value.asString(), StandardCharsets.UTF_8));
      return;
    }
    for (var member : value.properties()) {
      var key = member.getKey();
      var prefix = name.isEmpty() ? "" : name + ".";
      var singular =
          key.equals("Entries")
              ? action + "RequestEntry"
              : Character.toUpperCase(key.charAt(0)) + key.substring(1, key.length() - 1);
      int number = 0;
      if (member.getValue().isValueNode()) {
        flatten(action, prefix + key, member.getValue(), form);
      } else if (member.getValue().isArray()) {
        for (var element : member.getValue()) {
          flatten(action, prefix + singular + "." + ++number, element, form);
        }
      } else {
        for (var pair : member.getValue().properties()) {
          var at = prefix + singular + "." + ++number;
          var keyName = singular.equals("Tag") ? ".Key=" : ".Name=";
          form.add(at + keyName + URLEncoder.encode(pair.getKey(), StandardCharsets.UTF_8));
          flatten(action, at + ".Value", pair.getValue(), form);
        }
      }
    }
  }

  static JsonNode result(String action, String document) {
    var response = xml(document);
    assertEquals(action + "Response", response.getNodeName());
    assertEquals(SqsProtocol.XML_NAMESPACE, response.getNamespaceURI());
    assertEquals(
        36, child(child(response, "ResponseMetadata"), "RequestId").getTextContent().length());
    return members(action, child(response, action + "Result"));
  }

  private static ObjectNode members(String action, Node parent) {
    var object = Json.object();
    for (var node = parent.getFirstChild(); node != null; node = node.getNextSibling()) {
      assertEquals(Node.ELEMENT_NODE, node.getNodeType(), "white space between elements");
      var name = node.getNodeName();
      if (!hasElements(node) && name.equals("QueueUrl") && action.startsWith("List")) {
        var list = action.equals("ListQueues") ? "QueueUrls" : "queueUrls";
        object.withArrayProperty(list).add(node.getTextContent());
      } else if (!hasElements(node)) {
        object.put(name, node.getTextContent());
      } else if (name.endsWith("Attribute") || name.equals("Tag")) {
        var key = child(node, name.equals("Tag") ? "Key" : "Name").getTextContent();
        object.withObjectProperty(name + "s").set(key, members(action, node).get("Value"));
      } else if (name.equals("Value")) {
        object.set(name, members(action, node));
      } else {
        var list = name.equals(action + "ResultEntry") ? "Successful" : null;
        object
            .withArrayProperty(LISTS_OF_RESULTS.getOrDefault(name, list))
            .add(members(action, node));
      }
    }
    return object;
  }

  private static boolean hasElements(Node node) {
    return node.hasChildNodes() && node.getFirstChild().getNodeType() == Node.ELEMENT_NODE;
  }

  private static Node child(Node parent, String name) {
    for (var node = parent.getFirstChild(); node != null; node = node.getNextSibling()) {
      if (node.getNodeName().equals(name)) {
        return node;
      }
    }
    throw new AssertionError(parent.getNodeName() + " has no " + name);
  }

  private static Node xml(String document) {
    try {
      return DocumentBuilderFactory.newDefaultNSInstance()
          .newDocumentBuilder()
          .parse(new InputSource(new StringReader(document)))
          .getDocumentElement();
    } catch (IOException | SAXException | ParserConfigurationException e) {
      throw new AssertionError("no XML: " + Texts.quoted(document), e);
    }
  }
}
