/**
 * Scans request and response bodies for the number and size of their messages, without building
 * JSON trees, and limits the memory that request bodies use. Never modifies a body.
 */
package dev.queencell.proxy.body;
