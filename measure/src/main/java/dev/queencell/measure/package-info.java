/**
 * The command lines of {@code measure.jar}, from the check for a quiet machine to the report on
 * many points. The shell scripts run the load and call a subcommand for each computation.
 *
 * <p>Changes nothing in the measured cell.
 */
package dev.queencell.measure;
