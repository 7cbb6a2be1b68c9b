/** Tests of the cell's PostgreSQL commands that need this module, which depends on the cell. */
package dev.queencell.cell.postgres;
