/**
 * Owns the schedules, and the pacer that serves them from an injected clock. Sends nothing and
 * waits only for the clock.
 */
package dev.queencell.loader.pace;
