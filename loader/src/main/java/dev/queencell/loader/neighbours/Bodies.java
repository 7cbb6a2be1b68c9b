package dev.queencell.loader.neighbours;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Builds the JSON request bodies of the noisy-neighbour scenarios. The names in them are the
 * loader's own, and need no escaping.
 */
final class Bodies {
  static final int KIB = 1024;
  static final int MIB = KIB * KIB;

  private static final int LOG_LINE_BYTES = 80;

  private Bodies() {}

  /** A payload of at most this size that compresses like a log. */
  static String compressible(int bytes) {
    var random = ThreadLocalRandom.current();
    return array(
        bytes / LOG_LINE_BYTES,
        _ ->
            "{\"request\":\"%08x\",\"level\":\"info\",\"path\":\"/cart/checkout\",\"tookMs\":%d}"
                .formatted(random.nextInt(), random.nextInt(1000)));
  }

  /** A payload of at most this size that hardly compresses. */
  static String random(int bytes) {
    var raw = new byte[(bytes - 2) / 4 * 3];
    ThreadLocalRandom.current().nextBytes(raw);
    return '"' + Base64.getEncoder().encodeToString(raw) + '"';
  }

  static String array(int count, IntFunction<String> element) {
    return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(",", "[", "]"));
  }

  /** A push of copies of a payload, which go round the partitions {@code p0}, {@code p1} … */
  static String push(String queue, String payload, int copies, int partitions) {
    return "{\"items\":"
        + array(
            copies,
            n ->
                "{\"queue\":\"%s\",\"partition\":\"p%d\",\"payload\":%s}"
                    .formatted(queue, n % partitions, payload))
        + "}";
  }

  /** The operations that schedule timers; their keys are the prefix and a number. */
  static String timers(String queue, String keyPrefix, int count, long delayMs, String payload) {
    var encoded = Base64.getEncoder().encodeToString(payload.getBytes(UTF_8));
    var timers =
        array(
            count,
            n ->
                """
                {"op":"schedule","queue":"%s","timerKey":"%2$s","txn":"%2$s","delayMs":%3$d,"payload":"%4$s"}\
                """
                    .formatted(queue, keyPrefix + "-" + n, delayMs, encoded));
    return "{\"operations\":" + timers + "}";
  }

  /** The operations that set schedules with the payload {@code {}}; their keys are numbers. */
  static String schedules(String queue, int count, String cron) {
    var schedules =
        array(
            count,
            n ->
                """
                {"op":"schedule","queue":"%s","timerKey":"%d","cron":"%s","payload":"e30="}\
                """
                    .formatted(queue, n, cron));
    return "{\"operations\":" + schedules + "}";
  }
}
