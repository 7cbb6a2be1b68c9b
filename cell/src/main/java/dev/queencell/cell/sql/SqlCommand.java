package dev.queencell.cell.sql;

import dev.queencell.cell.output.Subcommand;
import dev.queencell.cell.postgres.ConnectionOptions;
import dev.queencell.platform.TextTable;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The subcommand {@code sql}, a small substitute for psql: runs statements from the command line or
 * from standard input, with auto-commit. When it reads from a terminal, it prompts and continues
 * after an error; otherwise the first error ends it.
 */
@Command(name = "sql", description = "Runs SQL and prints the result; a small stand-in for psql.")
public final class SqlCommand extends Subcommand implements Runnable {

  /** A table is aligned, so it has to be held whole; nobody reads a longer one. */
  private static final int TABLE_ROWS_MAX = 1000;

  @Mixin private ConnectionOptions connection;

  @Parameters(
      arity = "0..*",
      paramLabel = "STATEMENT",
      description = "what to run; without any, statements are read from standard input")
  private List<String> statements = List.of();

  @Override
  public void run() {
    try (var connected = connection.connect()) {
      if (statements.isEmpty()) {
        readStatements(connected);
      } else {
        for (var statement : new StatementSplitter().add(String.join(";", statements) + ";")) {
          execute(connected, statement);
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    } catch (IOException e) {
      throw new IllegalStateException("can't read standard input: " + e, e);
    }
  }

  private void readStatements(Connection connected) throws SQLException, IOException {
    boolean atTerminal = isAtTerminal();
    var splitter = new StatementSplitter();
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    prompt(atTerminal, splitter);
    for (String line; (line = in.readLine()) != null; ) {
      if (!splitter.isInside() && line.strip().equals("\\q")) {
        return;
      }
      for (var statement : splitter.add(line + "\n")) {
        executeOrReport(connected, statement, atTerminal);
      }
      prompt(atTerminal, splitter);
    }
    for (var statement : splitter.end()) {
      executeOrReport(connected, statement, atTerminal);
    }
  }

  @SuppressWarnings("SystemConsoleNull") // since 25 it is null again without a terminal
  private static boolean isAtTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  private void prompt(boolean atTerminal, StatementSplitter splitter) {
    if (atTerminal) {
      print(connection.database() + (splitter.isInside() ? "-> " : "=> "));
    }
  }

  private void executeOrReport(Connection connected, String statement, boolean goOn)
      throws SQLException {
    try {
      execute(connected, statement);
    } catch (SQLException e) {
      if (!goOn || !connected.isValid(1)) {
        throw e;
      }
      print(e.getMessage() + "\n");
    }
  }

  private void execute(Connection connected, String text) throws SQLException {
    try (var statement = connected.createStatement()) {
      if (statement.execute(text)) {
        printTable(statement.getResultSet());
      } else {
        print("ok, %d rows%n".formatted(Math.max(0, statement.getUpdateCount())));
      }
    }
  }

  private void printTable(ResultSet rows) throws SQLException {
    var names = new String[rows.getMetaData().getColumnCount()];
    for (int i = 0; i < names.length; i++) {
      names[i] = rows.getMetaData().getColumnLabel(i + 1);
    }
    var table = new TextTable(names);
    int count = 0;
    for (; count < TABLE_ROWS_MAX && rows.next(); count++) {
      var cells = new Object[names.length];
      for (int i = 0; i < cells.length; i++) {
        cells[i] = rows.getString(i + 1);
      }
      table.row(cells);
    }
    var counted = count == 1 ? "1 row" : count + " rows";
    print(table.render() + (rows.next() ? "(the first " : "(") + counted + ")\n");
  }
}
