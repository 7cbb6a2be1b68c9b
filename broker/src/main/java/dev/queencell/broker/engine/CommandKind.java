package dev.queencell.broker.engine;

/** The categories by which the metrics count the writer's commands. */
public enum CommandKind {
  /** Pushes and transactions. */
  PUSH,
  POP,
  ACK,
  /** Management, and what the writer does for itself. */
  MAINT
}
