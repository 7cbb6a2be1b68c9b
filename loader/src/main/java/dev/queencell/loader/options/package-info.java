/**
 * Command-line parsing, and the defaults that come from a cell's home directory. One declaration
 * per option serves parsing, validation and help. What an option means is up to each mode.
 */
package dev.queencell.loader.options;
