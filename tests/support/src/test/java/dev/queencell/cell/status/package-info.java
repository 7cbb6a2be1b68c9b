/** Tests of the cell's status that need this module, which depends on the cell. */
package dev.queencell.cell.status;
