/**
 * Evicts idle partitions from memory, and reads them back from PostgreSQL when a request, a
 * consumer's backlog or retention needs them; begin with {@link
 * dev.queencell.broker.writer.paging.Pager}. It makes no decision about a message: the writer's
 * other packages work only on partitions in memory.
 */
package dev.queencell.broker.writer.paging;
