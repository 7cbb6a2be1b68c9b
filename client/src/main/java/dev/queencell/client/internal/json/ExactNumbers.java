package dev.queencell.client.internal.json;

import java.io.Serial;
import java.lang.invoke.MethodType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.module.SimpleModule;

/**
 * Jackson deserializers that fail on a number which its type can't hold. By default Jackson reads
 * 19.99 as the {@code long} 19, and 200 as the {@code byte} -56; its own strict mode refuses 19.0.
 */
final class ExactNumbers extends ValueDeserializerModifier {
  @Serial private static final long serialVersionUID = 1;

  private static final Map<Class<?>, Function<BigDecimal, Number>> WHOLE =
      Map.of(
          Byte.class, BigDecimal::byteValueExact,
          Short.class, BigDecimal::shortValueExact,
          Integer.class, BigDecimal::intValueExact,
          Long.class, BigDecimal::longValueExact,
          BigInteger.class, BigDecimal::toBigIntegerExact);

  private ExactNumbers() {}

  static JacksonModule module() {
    return new SimpleModule("exact-numbers")
        .setDeserializerModifier(new ExactNumbers())
        .addDeserializer(
            int[].class,
            viaBoxes(
                Integer[].class,
                boxes -> Arrays.stream(boxes).mapToInt(Integer::intValue).toArray()))
        .addDeserializer(
            long[].class,
            viaBoxes(
                Long[].class, boxes -> Arrays.stream(boxes).mapToLong(Long::longValue).toArray()));
  }

  /** Jackson's deserializers of primitive arrays don't ask those of their elements. */
  private static <B, A> ValueDeserializer<A> viaBoxes(Class<B[]> boxed, Function<B[], A> unbox) {
    return new ValueDeserializer<>() {
      @Override
      public A deserialize(JsonParser parser, DeserializationContext context) {
        var boxes = context.readValue(parser, boxed);
        return Arrays.asList(boxes).contains(null)
            ? context.reportInputMismatch(boxed, "an array of numbers holds null")
            : unbox.apply(boxes);
      }
    };
  }

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> standard) {
    var type = MethodType.methodType(bean.getBeanClass()).wrap().returnType();
    boolean isChecked = WHOLE.containsKey(type) || type == Float.class || type == Double.class;
    return isChecked ? new Checked(standard, type) : standard;
  }

  /** Checks a JSON number, and leaves any other token to the standard deserializer. */
  private static final class Checked extends DelegatingDeserializer {
    private final Class<?> type;

    Checked(ValueDeserializer<?> standard, Class<?> type) {
      super(standard);
      this.type = type;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
      return new Checked(standard, type);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      if (!parser.currentToken().isNumeric()) {
        return super.deserialize(parser, context);
      }
      if (!WHOLE.containsKey(type)) {
        var number = (Number) super.deserialize(parser, context);
        return Double.isInfinite(number.doubleValue()) ? refuse(parser, context) : number;
      }
      var number = parser.getDecimalValue();
      parser.streamReadConstraints().validateBigIntegerScale(number.scale());
      try {
        return WHOLE.get(type).apply(number);
      } catch (ArithmeticException e) {
        return refuse(parser, context);
      }
    }

    private Object refuse(JsonParser parser, DeserializationContext context) {
      return context.reportInputMismatch(
          this, "%s does not fit the type %s", parser.getString(), handledType().getSimpleName());
    }
  }
}
