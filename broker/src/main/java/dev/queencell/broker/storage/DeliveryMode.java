package dev.queencell.broker.storage;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;

/**
 * How a consumer group leases messages, and which of them stay in order. {@link
 * QueueOptions#deliveryFor} decides which mode a group has.
 */
public enum DeliveryMode {
  /** One consumer at a time holds the next messages of a partition, under one lease. */
  SPAN,

  /**
   * The partition {@code Default} is as in {@link #SHARED}, and all others as in {@link #ORDERED}.
   */
  JOBS,

  /** Each message has its own lease, and waits for no other. */
  SHARED,

  /** Each message has its own lease, and overtakes no other. */
  ORDERED;

  private final String word = name().toLowerCase(Locale.ROOT);

  /** The mode of a name in JSON; null for "", which stands for an option that is not set. */
  @JsonCreator
  public static DeliveryMode named(String word) {
    return word.isEmpty() ? null : valueOf(word.toUpperCase(Locale.ROOT));
  }

  /** Whether no message of a partition overtakes another. */
  public boolean keepsOrderIn(String partition) {
    return switch (this) {
      case SPAN, ORDERED -> true;
      case JOBS -> !partition.equals(QueueOptions.DEFAULT_PARTITION);
      case SHARED -> false;
    };
  }

  /** The mode's name in the API and in stored options. */
  @JsonValue
  @Override
  public String toString() {
    return word;
  }

  /** Writes a mode that is not set. */
  static final class NotSet extends ValueSerializer<Object> {
    @Override
    public void serialize(Object none, JsonGenerator json, SerializationContext context) {
      json.writeString("");
    }
  }
}
