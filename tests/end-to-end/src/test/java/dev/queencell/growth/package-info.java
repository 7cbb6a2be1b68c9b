/**
 * Tests that a cell may grow and age: every table has a bound, and every SQL statement's cost
 * follows its result. Both tests discover their subjects, so a new table or statement fails until
 * it is listed. They start no service.
 */
package dev.queencell.growth;
