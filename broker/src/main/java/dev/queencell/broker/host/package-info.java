/**
 * Access to the machine that the broker runs on: its clocks, its entropy, and the CPU and memory in
 * use. A simulation supplies another {@link dev.queencell.broker.host.Host}. Does not depend on
 * queues.
 */
package dev.queencell.broker.host;
