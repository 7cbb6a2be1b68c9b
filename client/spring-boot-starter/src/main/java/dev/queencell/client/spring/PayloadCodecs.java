package dev.queencell.client.spring;

import dev.queencell.client.Codec;
import java.lang.reflect.Type;

/**
 * Supplies the codecs with which the template, the client and the listeners encode and decode
 * payloads. The starter uses the application's JSON mapper; a bean of this type replaces that.
 */
@FunctionalInterface
public interface PayloadCodecs {
  /** The codec of objects of a type. */
  Codec<Object> ofObjects(Type type);

  /** The codec of any type: a {@code String} is a text, and a {@code byte[]} is JSON as it is. */
  @SuppressWarnings("unchecked") // the codec only meets values of the type that was asked for
  default Codec<Object> of(Type type) {
    Codec<?> codec =
        type.equals(String.class)
            ? Codec.TEXT
            : type.equals(byte[].class) ? Codec.JSON_BYTES : ofObjects(type);
    return (Codec<Object>) codec;
  }
}
