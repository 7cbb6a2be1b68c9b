/** Has a JVM compile the way of a message before the first client takes it. */
package dev.queencell.http.warmup;
