package dev.queencell.broker.http;

import dev.queencell.broker.engine.Engine;
import dev.queencell.platform.HttpProblem;
import io.javalin.http.Context;
import java.util.UUID;

/**
 * The queue that a path names. Browsers' URLs, and with them the JavaScript libraries, make a slash
 * of a backslash: {@code App\\Jobs} is asked for as {@code App/Jobs}. So a name with slashes also
 * stands for the one with backslashes in their place, as long as nothing is under its own.
 */
public final class QueueInPath {
  private static final String PARAMETER = "queue";

  private QueueInPath() {}

  /** The name of the queue that is meant, whether it exists or not. */
  public static String of(Context ctx, Engine engine, UUID tenant) {
    return meant(ctx.pathParam(PARAMETER), engine, tenant);
  }

  /**
   * The same for a request that may bring the queue into being.
   *
   * @throws HttpProblem 400 when it is not there and never can be
   */
  public static String toUse(Context ctx, Engine engine, UUID tenant) {
    var name = Names.text(of(ctx, engine, tenant), PARAMETER);
    return Names.problemOf(name) == null || engine.isUsed(tenant, name)
        ? name
        : Names.checked(name, PARAMETER);
  }

  private static String meant(String name, Engine engine, UUID tenant) {
    if (name.indexOf('/') < 0 || Names.textProblemOf(name) != null || engine.isUsed(tenant, name)) {
      return name;
    }
    var other = name.replace('/', '\\');
    return engine.isUsed(tenant, other) ? other : name;
  }
}
