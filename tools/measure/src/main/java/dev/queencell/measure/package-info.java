/**
 * The subcommands of {@code measure.jar}, the benchmark tooling: from checking that the machine is
 * quiet to the report on many runs. The shell scripts run the load, and call a subcommand for each
 * computation.
 *
 * <p>Nothing here changes anything in the measured cell.
 */
package dev.queencell.measure;
