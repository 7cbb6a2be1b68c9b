/**
 * Verifies a load run: compares accepted with delivered messages, counts the missing, duplicate,
 * extra, cross-tenant and reordered ones, and gives the verdict. Sends nothing, waits for nothing
 * and reads no clock.
 */
package dev.queencell.loader.account;
