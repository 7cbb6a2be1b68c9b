package dev.queencell.broker.features.sqs;

import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.storage.Slice;
import java.io.BufferedWriter;
import java.io.ByteArrayOutputStream;
import java.io.OutputStreamWriter;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.function.Consumer;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/**
 * Writes an SQS response ({@link Result}) as the XML of the Query protocol, with the JDK's StAX.
 */
final class XmlResult implements Result {
  private static final int BUFFER_CHARS = 1024;

  private final ByteArrayOutputStream bytes;
  private final String requestId;
  private final XMLStreamWriter xml;

  private final String resultName;

  /** The result's element begins with its first member, so that an empty one is {@code <…/>}. */
  private boolean resultBegun;

  private interface Step {
    void write() throws XMLStreamException;
  }

  XmlResult(SqsAction action, String requestId, int capacityBytes) {
    this.bytes = new ByteArrayOutputStream(capacityBytes);
    this.requestId = requestId;
    this.resultName = action.wireName() + "Result";
    var text = new OutputStreamWriter(bytes, StandardCharsets.UTF_8);
    try {
      xml =
          XMLOutputFactory.newDefaultFactory()
              .createXMLStreamWriter(new BufferedWriter(text, BUFFER_CHARS));
      xml.writeStartDocument();
      xml.writeStartElement(action.wireName() + "Response");
      xml.writeDefaultNamespace(SqsProtocol.XML_NAMESPACE);
    } catch (XMLStreamException e) {
      throw failed(e);
    }
  }

  @Override
  public Result text(String name, Slice utf8) {
    return text(name, utf8.text());
  }

  @Override
  public Result text(String name, String text) {
    return text == null ? this : element(name, () -> characters(text));
  }

  /** Writes text with CR escaped: XML parsers turn a literal CR into LF, which breaks the MD5. */
  private void characters(String text) throws XMLStreamException {
    int from = 0;
    for (int cr = text.indexOf('\r'); cr >= 0; cr = text.indexOf('\r', from)) {
      xml.writeCharacters(text.substring(from, cr));
      xml.writeEntityRef("#xD");
      from = cr + 1;
    }
    xml.writeCharacters(text.substring(from));
  }

  @Override
  public Result number(String name, long number) {
    return text(name, Long.toString(number));
  }

  @Override
  public Result flag(String name, boolean flag) {
    return text(name, Boolean.toString(flag));
  }

  @Override
  public Result texts(Plural name, Collection<String> texts) {
    texts.forEach(text -> text(name.query(), text));
    return this;
  }

  @Override
  public <T> Result structures(Plural name, Collection<T> elements, Consumer<T> members) {
    elements.forEach(element -> element(name.query(), () -> members.accept(element)));
    return this;
  }

  @Override
  public Result textMap(Plural name, Map<String, String> map) {
    return structures(
        name,
        map.entrySet(),
        pair -> text(name.key(), pair.getKey()).text("Value", pair.getValue()));
  }

  @Override
  public <T> Result structureMap(Plural name, Map<String, T> map, Consumer<T> members) {
    return structures(
        name,
        map.entrySet(),
        pair -> {
          text(name.key(), pair.getKey());
          element("Value", () -> members.accept(pair.getValue()));
        });
  }

  @Override
  public Slice end() {
    try {
      if (resultBegun) {
        xml.writeEndElement();
      } else {
        xml.writeEmptyElement(resultName);
        resultBegun = true;
      }
      element("ResponseMetadata", () -> text("RequestId", requestId));
      xml.writeEndDocument();
      xml.flush();
    } catch (XMLStreamException e) {
      throw failed(e);
    }
    return Slice.of(bytes.toByteArray());
  }

  private Result element(String name, Step content) {
    try {
      if (!resultBegun) {
        xml.writeStartElement(resultName);
        resultBegun = true;
      }
      xml.writeStartElement(name);
      content.write();
      xml.writeEndElement();
      return this;
    } catch (XMLStreamException e) {
      throw failed(e);
    }
  }

  private static IllegalStateException failed(XMLStreamException cause) {
    return new IllegalStateException("writing XML to memory failed", cause);
  }
}
