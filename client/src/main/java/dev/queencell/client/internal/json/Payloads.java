package dev.queencell.client.internal.json;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonFormat;
import java.time.Month;
import java.time.Year;
import java.util.Locale;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.ext.sql.JavaSqlDateSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;

/**
 * The mapper of {@code Codec.json}. Its format is that of Jackson 2, and must stay: a stored job
 * outlives the library that wrote it. Jackson's own preset covers only a part of that format.
 */
public final class Payloads {
  private static final int DEPTH_MAX = 1_000;

  public static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builderWithJackson2Defaults()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxNestingDepth(DEPTH_MAX).build())
                  .streamWriteConstraints(
                      StreamWriteConstraints.builder().maxNestingDepth(DEPTH_MAX).build())
                  .build())
          .configureForJackson2()
          .accessorNaming(new PropertyNames())
          .changeDefaultVisibility(visible ->
              visible
                  .withCreatorVisibility(Visibility.ANY)
                  .withScalarConstructorVisibility(Visibility.ANY))
          .withConfigOverride(
              Year.class,
              year -> year.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.STRING)))
          .addModule(
              new SimpleModule("texts")
                  .addSerializer(Month.class, ToStringSerializer.instance)
                  .addSerializer(Locale.class, ToStringSerializer.instance)
                  .addKeySerializer(Locale.class, new LocaleKey())
                  .addSerializer(new DateWithoutTime()))
          .addModule(ExactNumbers.module())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(
              DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
              DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
          .disable(
              DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
              DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS,
              DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
          .build();

  private Payloads() {}

  private static final class LocaleKey extends ValueSerializer<Locale> {
    @Override
    public void serialize(Locale locale, JsonGenerator out, SerializationContext context) {
      out.writeName(locale.toString());
    }
  }

  /** Extends Jackson's serializer, which takes over where a field has a {@code JsonFormat}. */
  private static final class DateWithoutTime extends JavaSqlDateSerializer {
    @Override
    public void serialize(java.sql.Date date, JsonGenerator out, SerializationContext context) {
      out.writeString(date.toString());
    }
  }
}
