/**
 * Controls a fault-injection run: the schedule of faults, the waits for recovery, the checking
 * clients, the event log and the verdict. It starts and signals no process; {@code tests/chaos.sh}
 * does that on request.
 */
package dev.queencell.chaos;
