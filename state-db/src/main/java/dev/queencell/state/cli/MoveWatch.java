package dev.queencell.state.cli;

import dev.queencell.platform.Json;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * Starts the move of a cluster to another cell (installation), and polls its progress until it
 * ends. A cluster is a tenant's set of queues. Its options are those of each command that moves
 * clusters.
 */
final class MoveWatch {
  private static final long POLL_INTERVAL_MS = 250;

  /** The command gives up when the move's step has been failing for this many polls. */
  private static final int FAILING_POLLS_MAX = 120;

  private static final int POLLS_PER_LINE = 20;

  @Option(names = "--max-seconds")
  private Long maxSeconds;

  @Option(names = "--drop-ephemeral")
  private boolean dropEphemeral;

  /**
   * Starts the move or finds the running one, and returns its final state. Throws if the move is
   * undone.
   *
   * @param side {@code cell} to move to the cell, {@code from} to leave it
   */
  JsonNode follow(CommandGroup commands, String cluster, String side, String cell)
      throws InterruptedException {
    var body = Json.object().put("max_seconds", maxSeconds).put("drop_ephemeral", dropEphemeral);
    var path = "/clusters/" + ControlPlane.part(cluster) + "/move";
    var move = commands.plane.post(path, body.put(side, cell));
    int failing = 0;
    for (int polls = 1; !isOver(move); polls++) {
      var error = move.path("last_error").stringValue(null);
      var line =
          "the move is " + move.get("state").asString() + (error == null ? "" : "; " + error);
      failing = error == null ? 0 : failing + 1;
      if (failing == FAILING_POLLS_MAX) {
        throw new CommandException(line + "; the tenant-state service keeps retrying");
      }
      if (polls % POLLS_PER_LINE == 0) {
        commands.progress.printf("%d s: %s%n", polls * POLL_INTERVAL_MS / 1000, line);
      }
      Thread.sleep(POLL_INTERVAL_MS);
      move = commands.plane.get(path);
    }
    if (move.hasNonNull("undone_because")) {
      throw new CommandException(
          "%s stays on cell %s: %s"
              .formatted(
                  cluster, move.get("source").asString(), move.get("undone_because").asString()));
    }
    return move;
  }

  /**
   * An unreachable target deletes its copy when it is back, so there is no need to wait for that.
   */
  private static boolean isOver(JsonNode move) {
    return switch (move.get("state").asString()) {
      case "none", "done", "undone" -> true;
      case "discarding" -> move.hasNonNull("last_error");
      default -> false;
    };
  }
}
