/** Makes the JVM compile the message path before the first client arrives. */
package dev.queencell.api.warmup;
