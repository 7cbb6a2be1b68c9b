/**
 * Pages idle partitions out of memory, and in again for the requests, replays and retention that
 * need them; begin with {@link dev.queencell.broker.writer.paging.Pager}. It never decides on a
 * message: all other rooms see only partitions in memory.
 */
package dev.queencell.broker.writer.paging;
