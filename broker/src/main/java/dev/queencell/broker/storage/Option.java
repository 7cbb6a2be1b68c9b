package dev.queencell.broker.storage;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a component of {@link QueueOptions} as a queue option that clients can configure, and
 * declares its default and bounds. The component supplies the option's name and type; {@link
 * OptionTable} reads both.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Option {
  /**
   * The default: the text itself for a string, JSON for every other type. It is {@code null} for an
   * {@code Integer} whose default depends on the queue.
   */
  String byDefault();

  /** The unit of a number, as docs/developers/queue-options.md writes it. */
  String unit() default "";

  /** The least accepted number. */
  int min() default Integer.MIN_VALUE;

  /** The greatest accepted number. */
  int max() default Integer.MAX_VALUE;

  /** The regular expression that a string must match; empty for any string. */
  String pattern() default "";

  /** The strings that are accepted besides the default; empty for any string. */
  String[] oneOf() default {};

  /** False for an option that Queen MQ lacks: responses omit it while it has its default. */
  boolean shownAtDefault() default true;
}
