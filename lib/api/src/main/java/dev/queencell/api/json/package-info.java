/**
 * The parser for JSON request bodies that broker and proxy share. Scans bytes, builds no trees, and
 * is independent of any route's fields.
 */
package dev.queencell.api.json;
