/**
 * Owns a run's JSON record: the configuration, the host and its usage, the builds, the numbers and
 * the verdict. Never judges a message.
 */
package dev.queencell.loader.record;
