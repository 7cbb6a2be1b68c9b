/**
 * Tests that a cell may grow and age: every table has a bound, and every SQL statement costs what
 * its answer needs. Both find their subjects by themselves, so a new table or statement fails until
 * it is listed. They start no service.
 */
package dev.queencell.growth;
