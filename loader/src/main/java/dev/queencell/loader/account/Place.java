package dev.queencell.loader.account;

/**
 * Identifies a message among those that the load generator sends for one tenant, by its partition
 * and sequence number.
 */
public record Place(int partition, long sequence) {}
