package dev.queencell.cell.postgres;

import picocli.CommandLine.Command;

/** {@code pg}: PostgreSQL's programs, and what a database holds. */
@Command(
    name = "pg",
    description = "Installs PostgreSQL, empties databases, sets passwords.",
    mixinStandardHelpOptions = true,
    subcommands = {PgInstallCommand.class, PgEmptyCommand.class, PgPasswordCommand.class})
public final class PgCommand {}
