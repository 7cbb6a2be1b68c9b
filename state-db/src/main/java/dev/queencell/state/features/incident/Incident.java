package dev.queencell.state.features.incident;

import tools.jackson.databind.node.ObjectNode;

/**
 * The stored state of an incident (such as a stalled consumer group) between two checks: the
 * broker's description, and three more fields.
 *
 * <ul>
 *   <li>{@code unconfirmed}: a group with live consumers may be catching up. Its incident opens
 *       only when a later check finds a backlog that has not shrunk.
 *   <li>{@code notified}: it was mailed, and has not become worse since.
 *   <li>{@code mailed}: its kind, reason and count in that mail.
 * </ul>
 */
record Incident(ObjectNode json) {
  /** Dead letters are mailed again when their number has grown by this factor. */
  private static final int DEAD_LETTERS_GROWTH = 10;

  /**
   * Continues an incident with what a check has found.
   *
   * @param former null if the check before has not found it
   */
  static Incident following(Incident former, ObjectNode found) {
    var next = new Incident(found.deepCopy().put("notified", false));
    if (next.hasConsumers() && (former == null || !former.isConfirmedBy(next))) {
      next.json.put("unconfirmed", true);
    } else if (former != null && former.isNotified() && !next.isWorseThan(former.asMailed())) {
      next.noteMailed(former.asMailed());
    }
    return next;
  }

  ObjectNode identity() {
    return json.deepCopy().retain("kind", "queue", "name");
  }

  String queue() {
    return json.get("queue").asString();
  }

  boolean isOpen() {
    return !json.has("unconfirmed");
  }

  boolean isNotified() {
    return json.get("notified").booleanValue();
  }

  /** A notice never holds back one of a higher severity. */
  int severity() {
    return switch (reason()) {
      case "no_consumer", "target_stopped" -> 2;
      case "failing", "target_failing" -> 1;
      default -> 0;
    };
  }

  void noteMailed() {
    noteMailed(this);
  }

  private void noteMailed(Incident mailed) {
    json.put("notified", true)
        .set("mailed", mailed.json.deepCopy().retain("kind", "reason", "count"));
  }

  /** The incident as responses and notices show it. */
  ObjectNode shown() {
    return json.deepCopy().without("mailed");
  }

  private Incident asMailed() {
    return json.get("mailed") instanceof ObjectNode mailed ? new Incident(mailed) : this;
  }

  private boolean isConfirmedBy(Incident next) {
    return hasConsumers() && (isOpen() || next.count() >= count());
  }

  private boolean isWorseThan(Incident other) {
    return json.get("kind").asString().equals("dead_letters")
        ? count() >= DEAD_LETTERS_GROWTH * other.count()
        : severity() > other.severity();
  }

  private boolean hasConsumers() {
    return reason().equals("behind") || reason().equals("failing");
  }

  private String reason() {
    return json.path("reason").asString("");
  }

  private long count() {
    return json.path("count").asLong(0);
  }
}
