/**
 * Reads the machine that the broker runs on: its clocks, its entropy, and the CPU and memory in
 * use. A simulation supplies another {@link dev.queencell.broker.host.Host}. Knows nothing of
 * queues.
 */
package dev.queencell.broker.host;
