/**
 * The JIT warm-up that broker and proxy share: synthetic traffic after a start, which makes the JVM
 * compile the message path before real load arrives.
 */
package dev.queencell.api.warmup;
