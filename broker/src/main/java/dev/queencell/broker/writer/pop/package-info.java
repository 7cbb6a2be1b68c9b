/** Decides which waiting pop gets which messages, and when a pop's wait ends. */
package dev.queencell.broker.writer.pop;
