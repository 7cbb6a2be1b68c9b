package dev.queencell.broker.engine;

/** The kinds by which the metrics count the writer's work. */
public enum CommandKind {
  /** Pushes and transactions. */
  PUSH,
  POP,
  ACK,
  /** Management, and what the writer does for itself. */
  MAINT
}
