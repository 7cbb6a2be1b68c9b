package dev.queencell.client;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.module.SimpleSerializers;
import com.fasterxml.jackson.databind.util.RawValue;
import java.io.IOException;
import java.io.Serial;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.BaseStream;

/**
 * Jackson 2 serializers for those values of queue options that only Jackson 3 supports by default:
 * optionals, streams, and Jackson 3's own trees.
 */
final class OptionValues extends SimpleSerializers {
  @Serial private static final long serialVersionUID = 1;

  /** By name, since the application need not have Jackson 3. */
  private static final String TREE = "tools.jackson.databind.JsonNode";

  private OptionValues() {}

  static Module module() {
    var values = new OptionValues();
    values.add(Optional.class, value -> ((Optional<?>) value).orElse(null));
    values.add(OptionalInt.class, value -> value.isPresent() ? value.getAsInt() : null);
    values.add(OptionalLong.class, value -> value.isPresent() ? value.getAsLong() : null);
    values.add(OptionalDouble.class, value -> value.isPresent() ? value.getAsDouble() : null);
    values.add(BaseStream.class, stream -> ((BaseStream<?, ?>) stream).iterator());
    var module = new SimpleModule("option-values");
    module.setSerializers(values);
    return module;
  }

  private <T> void add(Class<T> type, Function<T, Object> content) {
    addSerializer(type, writing(content));
  }

  @Override
  public JsonSerializer<?> findSerializer(
      SerializationConfig config, JavaType type, BeanDescription bean) {
    for (Class<?> each = type.getRawClass(); each != null; each = each.getSuperclass()) {
      if (each.getName().equals(TREE)) {
        // A tree's text is its JSON, and a missing node has none.
        return writing(tree -> tree.toString().isEmpty() ? null : new RawValue(tree.toString()));
      }
    }
    return super.findSerializer(config, type, bean);
  }

  private static <T> JsonSerializer<T> writing(Function<T, Object> content) {
    return new JsonSerializer<>() {
      @Override
      public void serialize(T value, JsonGenerator out, SerializerProvider context)
          throws IOException {
        context.defaultSerializeValue(content.apply(value), out);
      }
    };
  }
}
