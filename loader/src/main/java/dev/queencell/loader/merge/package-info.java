/**
 * The command {@code merge}, which combines the result records of loaders that ran concurrently.
 */
package dev.queencell.loader.merge;
