package dev.queencell.broker.engine;

import dev.queencell.platform.process.BudgetUse;

/**
 * How much of its budgets the writer uses, and who waits for them.
 *
 * @param accounting the heap that all tenants' queues, groups and partitions are charged
 * @param prepaidBytes the part of that for cursors that don't exist yet
 * @param endedLeases the heap of the leases that are kept after their end
 * @param cursorLog the changes of cursors that wait for the checkpoint
 * @param popsWithoutCapacity the pops that wait for memory for their response
 */
public record TermBudgets(
    BudgetUse accounting,
    long prepaidBytes,
    BudgetUse openMessages,
    BudgetUse endedLeases,
    BudgetUse cursorLog,
    int popsWithoutCapacity,
    int coldReadsWaiting) {}
