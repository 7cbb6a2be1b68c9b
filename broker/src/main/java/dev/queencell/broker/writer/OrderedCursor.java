package dev.queencell.broker.writer;

import java.util.Iterator;

/**
 * Delivery {@code ordered}: a partition is served from its first open message, if that is visible,
 * up to its first hidden one. No message is delivered while an earlier one is leased or waits.
 */
final class OrderedCursor extends MessageCursor {
  OrderedCursor(Deliveries delivery, Group group, Partition partition, long committed) {
    super(delivery, group, partition, committed);
  }

  @Override
  Iterator<OpenMessage> returned() {
    return new Iterator<>() {
      private OpenMessage next = open.after(-1);

      @Override
      public boolean hasNext() {
        return next != null && next.state == OpenMessage.State.VISIBLE;
      }

      @Override
      public OpenMessage next() {
        var message = next;
        next = open.after(message.offset);
        return message;
      }
    };
  }

  @Override
  boolean admitsNew() {
    return open.visible().size() == open.size();
  }

  @Override
  boolean keepsOrder() {
    return true;
  }
}
