/** Tests of the cell's plan that need this module, which depends on the cell. */
package dev.queencell.cell.plan;
