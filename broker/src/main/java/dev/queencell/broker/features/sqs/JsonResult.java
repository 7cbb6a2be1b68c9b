package dev.queencell.broker.features.sqs;

import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.storage.Slice;
import java.util.Collection;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Writes an SQS response ({@link Result}) in the JSON protocol. Also used to encode an SQS message
 * for storage.
 */
final class JsonResult implements Result {
  private final JsonOut out;

  JsonResult(int capacityBytes) {
    out = new JsonOut(capacityBytes).raw('{');
  }

  @Override
  public Result text(String name, Slice utf8) {
    out.field(name).string(utf8);
    return this;
  }

  @Override
  public Result number(String name, long number) {
    out.field(name).number(number);
    return this;
  }

  @Override
  public Result flag(String name, boolean flag) {
    out.field(name).bool(flag);
    return this;
  }

  @Override
  public Result texts(Plural name, Collection<String> texts) {
    out.field(name.json()).raw('[');
    texts.forEach(text -> out.comma().string(text));
    out.raw(']');
    return this;
  }

  @Override
  public <T> Result structures(Plural name, Collection<T> elements, Consumer<T> members) {
    out.field(name.json()).raw('[');
    for (var element : elements) {
      out.comma().raw('{');
      members.accept(element);
      out.raw('}');
    }
    out.raw(']');
    return this;
  }

  @Override
  public Result textMap(Plural name, Map<String, String> map) {
    return map(name, map, out::string);
  }

  @Override
  public <T> Result structureMap(Plural name, Map<String, T> map, Consumer<T> members) {
    return map(
        name,
        map,
        value -> {
          out.raw('{');
          members.accept(value);
          out.raw('}');
        });
  }

  private <T> Result map(Plural name, Map<String, T> map, Consumer<T> writeValue) {
    if (!map.isEmpty()) {
      out.field(name.json()).raw('{');
      map.forEach((key, value) -> {
        out.comma().string(key).raw(':');
        writeValue.accept(value);
      });
      out.raw('}');
    }
    return this;
  }

  @Override
  public Slice end() {
    out.raw('}');
    return new Slice(out.buffer(), 0, out.size());
  }
}
