package dev.queencell.api.sqs;

import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.platform.Json;
import java.io.Serial;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/**
 * An SQS error with its message, which can be written as a response in either SQS protocol (JSON or
 * XML). Created by {@link SqsError#because}.
 */
public final class SqsException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  /** A text may quote its request, which may hold characters that no XML document can. */
  private static final Pattern NOT_XML =
      Pattern.compile("[^\\t\\n\\r\\x{20}-\\x{D7FF}\\x{E000}-\\x{FFFD}\\x{10000}-\\x{10FFFF}]");

  private final SqsError error;

  SqsException(SqsError error, String text) {
    // A refusal is an expected outcome, so a stack trace is not worth its cost.
    super(NOT_XML.matcher(text).replaceAll("?"), null, false, false);
    this.error = error;
  }

  public SqsError error() {
    return error;
  }

  /** Sends this error as the response to a request, whose body need not have been read. */
  public void send(AsyncExchange exchange, SqsProtocol protocol) {
    var requestId = SqsProtocol.requestId();
    headers(protocol, requestId, exchange::responseHeader);
    exchange.refuse(error.status(), body(protocol, requestId));
  }

  /** Gives every header field that belongs to the refusal, by name and value. */
  public void headers(SqsProtocol protocol, String requestId, BiConsumer<String, String> field) {
    field.accept("Content-Type", protocol.contentType());
    field.accept(SqsHeaders.REQUEST_ID, requestId);
    if (protocol == SqsProtocol.JSON) {
      field.accept(SqsHeaders.QUERY_ERROR, error.code() + ";" + fault());
    }
  }

  public byte[] body(SqsProtocol protocol, String requestId) {
    if (protocol == SqsProtocol.JSON) {
      var type = "com.amazonaws.sqs#" + error.type();
      return Json.bytes(Json.object().put("__type", type).put("message", getMessage()));
    }
    var xml = error == SqsError.UNKNOWN_OPERATION ? "<UnknownOperationException/>" : xml(requestId);
    return xml.getBytes(StandardCharsets.UTF_8);
  }

  private String xml(String requestId) {
    var text = new StringWriter();
    try {
      var xml = XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(text);
      xml.writeStartDocument();
      xml.writeStartElement("ErrorResponse");
      xml.writeDefaultNamespace(SqsProtocol.XML_NAMESPACE);
      xml.writeStartElement("Error");
      element(xml, "Type", fault());
      element(xml, "Code", error.code());
      element(xml, "Message", getMessage());
      xml.writeEndElement();
      element(xml, "RequestId", requestId);
      xml.writeEndDocument();
      xml.close();
    } catch (XMLStreamException e) {
      throw new IllegalStateException("writing to a string failed", e);
    }
    return text.toString();
  }

  private static void element(XMLStreamWriter xml, String name, String text)
      throws XMLStreamException {
    xml.writeStartElement(name);
    xml.writeCharacters(text);
    xml.writeEndElement();
  }

  private String fault() {
    return error.isSenderFault() ? "Sender" : "Receiver";
  }
}
