package dev.queencell.broker.writer;

import java.util.Iterator;

/**
 * Delivery {@code shared}: any number of consumers work on a partition at once, and no message
 * waits for another. Messages that came back are delivered before new ones.
 */
final class SharedCursor extends MessageCursor {
  SharedCursor(Deliveries delivery, Group group, Partition partition, long committed) {
    super(delivery, group, partition, committed);
  }

  @Override
  Iterator<OpenMessage> returned() {
    return open.visible().iterator();
  }

  @Override
  boolean admitsNew() {
    return true;
  }

  @Override
  boolean keepsOrder() {
    return false;
  }
}
