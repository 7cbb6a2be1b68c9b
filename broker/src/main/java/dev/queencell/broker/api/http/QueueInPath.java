package dev.queencell.broker.api.http;

import dev.queencell.broker.engine.Engine;
import dev.queencell.platform.HttpProblem;
import io.javalin.http.Context;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Resolves the queue name in a URL path. Browsers, and with them the JavaScript libraries, turn a
 * backslash into a slash, so {@code App\Jobs} is requested as {@code App/Jobs}. A name with slashes
 * therefore falls back to the name with backslashes, if only that one is in use.
 */
public final class QueueInPath {
  private static final String PARAMETER = "queue";

  private QueueInPath() {}

  /** The resolved name, whether the queue exists or not. */
  public static String of(Context ctx, Engine engine, UUID tenant) {
    return resolve(ctx.pathParam(PARAMETER), name -> engine.isUsed(tenant, name));
  }

  /**
   * The resolved name, for a request that may create the queue. A queue outside the request's
   * grants counts as missing.
   *
   * @throws HttpProblem 400 when the queue does not exist and its name is invalid
   */
  public static String toUse(Context ctx, Engine engine, Tenancy.Access access) {
    Predicate<String> isUsed =
        name -> access.grants().hasQueue(name) && engine.isUsed(access.tenant(), name);
    var name = Names.text(resolve(ctx.pathParam(PARAMETER), isUsed), PARAMETER);
    return Names.problemOf(name) == null || isUsed.test(name)
        ? name
        : Names.checked(name, PARAMETER);
  }

  private static String resolve(String name, Predicate<String> isUsed) {
    if (name.indexOf('/') < 0 || Names.textProblemOf(name) != null || isUsed.test(name)) {
      return name;
    }
    var other = name.replace('/', '\\');
    return isUsed.test(other) ? other : name;
  }
}
