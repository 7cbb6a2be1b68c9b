/** Writes and reads a measured message's stamp and filler. Never judges a delivery. */
package dev.queencell.loader.payload;
