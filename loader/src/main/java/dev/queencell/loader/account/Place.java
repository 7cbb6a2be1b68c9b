package dev.queencell.loader.account;

/** A message's place in its tenant's account. */
public record Place(int partition, long sequence) {}
