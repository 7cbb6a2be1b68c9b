package dev.queencell.client.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method the handler of a queue's messages. Its one parameter is the payload, or a
 * {@link dev.queencell.client.Message} of the payload. Returning completes the message; throwing
 * makes the broker deliver it again, except for a {@link
 * dev.queencell.client.PermanentFailureException}. A {@link dev.queencell.client.PostponeException}
 * uses up no retry. String attributes may contain {@code ${placeholders}}.
 *
 * <p>With {@code spring.main.lazy-initialization}, beans that may have a listener are still created
 * at startup. If a listener's class is outside the application's packages, make it the return type
 * of its {@code @Bean} method.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface QueenListener {
  String queue();

  /** The consumer group; without one, all listeners of the queue share its messages. */
  String group() default "";

  /** Where a new group starts: at the oldest message ({@code all}), or at {@code new} ones. */
  String subscriptionMode() default "all";

  /**
   * Calls of the method that run at the same time. A partition that keeps order runs one at a time.
   */
  String threads() default "1";

  /**
   * The most messages that one pop takes; 1 turns prefetching off. With 0 the listener chooses, as
   * {@link dev.queencell.client.Consumption.Settings#withBatch} describes.
   */
  int batch() default 0;

  /** How long the messages of a dead process stay leased. A live one renews its leases. */
  int leaseSeconds() default 60;

  /** A call is interrupted and its message fails after this time; 0 sets no limit. */
  int timeoutSeconds() default 0;

  /**
   * How many calls that ignore the interrupt of {@link #timeoutSeconds} may run beside the {@link
   * #threads}; by default as many again. Each further one counts as one of those threads. Such a
   * call holds its partition for one more time limit, or with 0 until it ends.
   */
  String maxOverdue() default "";
}
