package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.StoredSize;
import dev.queencell.broker.writer.state.PagedGroup.Placement;

/** A change of a whole queue that can alter the sums of its paged-out partitions. */
public sealed interface PagedChange {
  /** The name of the group that changes; null for none. */
  String group();

  default boolean isSubscription() {
    return this instanceof Place place && place.kind == Placement.Kind.SUBSCRIPTION;
  }

  /** Places a group's cursors in front of the first messages written since a time. */
  record Place(String group, Placement.Kind kind, long sinceMicros) implements PagedChange {}

  /** Deletes a group. */
  record Remove(String group) implements PagedChange {}

  /** Estimates the stored bytes by other options. */
  record Resize(StoredSize size) implements PagedChange {
    @Override
    public String group() {
      return null;
    }
  }
}
