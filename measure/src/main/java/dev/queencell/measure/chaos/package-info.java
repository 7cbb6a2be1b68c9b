/**
 * Conducts a run with faults: the schedule, the waits for recovery, the witnesses, the record and
 * the verdict. It starts and signals no process; {@code tools/chaos.sh} does that on request.
 */
package dev.queencell.measure.chaos;
