package dev.queencell.loader.run;

import dev.queencell.client.QueenClient;

/**
 * A participant in a load run (a tenant, or a group or stage of a simulated application), with its
 * queue, consumer group and clients.
 *
 * @param index its number in the delivery tracker and in every message's payload
 * @param group the group that consumes its queue; empty to pop without naming a group
 * @param partitionPrefix what the names of its queue's partitions begin with, before their number
 * @param pushClient sends the pushes, and {@code client} all other requests
 */
public record Member(
    int index,
    String name,
    QueenClient client,
    String queue,
    String group,
    String partitionPrefix,
    QueenClient pushClient) {

  public Member(int index, String name, QueenClient client, String queue, String group) {
    this(index, name, client, queue, group, "p", client);
  }

  public String partitionName(int partition) {
    return partitionPrefix + partition;
  }

  /** The partition with this name; -1 when the name is none of ours. */
  int partitionIndex(String name) {
    return name.matches(partitionPrefix + "(0|[1-9]\\d{0,8})")
        ? Integer.parseInt(name.substring(partitionPrefix.length()))
        : -1;
  }
}
