package dev.queencell.broker.writer;

/**
 * The pops that wait, and the parts that bring them together with ready partitions. These parts use
 * {@link Deliveries}, which knows them only as its listener. Used by the writer's thread.
 */
final class Consumers implements Deliveries.Listener {
  final Deliveries delivery;
  final ParkedPops pops;
  final PopDiscovery discovery;
  final RoomWaits rooms;
  final PopMatch match;

  Consumers(Deliveries delivery, int pollHoldMs) {
    this.delivery = delivery;
    this.pops = new ParkedPops(this);
    this.discovery = new PopDiscovery(this);
    this.rooms = new RoomWaits(this);
    this.match = new PopMatch(this, pollHoldMs);
    delivery.listener = this;
  }

  @Override
  public void touched(Group group) {
    match.touched.add(group);
    discovery.mark(group);
  }

  @Override
  public void appended(Queue queue) {
    discovery.mark(queue);
  }
}
