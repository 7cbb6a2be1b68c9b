/**
 * The one reader of JSON request bodies that broker and proxy share. Walks bytes, builds no trees,
 * and knows no route's fields.
 */
package dev.queencell.api.json;
