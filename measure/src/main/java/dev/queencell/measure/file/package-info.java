/** Reads and writes the file formats of points and series. Never interprets the content. */
package dev.queencell.measure.file;
