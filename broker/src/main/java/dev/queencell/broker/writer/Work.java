package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.WorkKind;
import java.util.UUID;

/**
 * One request's work on the writer, which decides it and answers it after the commit that makes it
 * durable; or refuses it when the ownership ends before.
 */
public abstract class Work {
  public final UUID tenant;

  /** Commits that it was in and that PostgreSQL refused. */
  public int strikes;

  /** When it came to the writer's inbox. */
  long arrivedNanos;

  Work(UUID tenant) {
    this.tenant = tenant;
  }

  /** What it is counted as. */
  WorkKind kind() {
    return WorkKind.MAINT;
  }

  /** Messages that it stores, hands out or acknowledges; once it is decided. */
  int messages() {
    return 0;
  }

  /** What it holds in memory while it waits; decides how much one commit gathers. */
  long bytes() {
    return 0;
  }

  /** The commit that carries it is durable. */
  public abstract void answer();

  /** It was not done, or nobody can tell any more. */
  public abstract void refuse(EngineUnavailableException why);

  /**
   * Prepares to be processed anew, in another term's memory, after a commit that did not happen;
   * false when it can't be.
   */
  public boolean again() {
    return false;
  }

  /** PostgreSQL refuses what it would write. */
  public void fail() {
    refuse(new EngineUnavailableException("the database has refused the commit", null));
  }
}
