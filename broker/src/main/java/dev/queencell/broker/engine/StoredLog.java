package dev.queencell.broker.engine;

import dev.queencell.broker.storage.SegmentReader.Source;
import java.util.List;

/**
 * A snapshot of where a partition's messages are stored, for a search on a request's thread.
 *
 * @param source the table slots of its segments
 * @param groupIds the groups that read the partition, and so may hold copies of its messages
 */
public record StoredLog(PartitionState partition, Source source, List<Long> groupIds) {}
