package dev.queencell.loader.account;

/** Identifies a message within a tenant's load, by its partition and sequence number. */
public record Place(int partition, long sequence) {}
