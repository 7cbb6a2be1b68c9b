/**
 * The fixed schedules of a load run's pushes, and the pacer that emits them on time by an injected
 * clock. Sends no requests, and waits only for the clock.
 */
package dev.queencell.loader.pace;
