package dev.queencell.measure.series;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import picocli.CommandLine;
import tools.jackson.databind.node.ObjectNode;

/** Plays the script's part in the dialogue of {@code conduct}. */
public record Script(SeriesCommand<?> command, Path folder) {
  /** The line that asks for the next point; empty when the series is done. */
  public String next() {
    return conduct(InputStream.nullInputStream()).stripLeading();
  }

  /** Leaves this summary for the next point; returns the line on how the point went. */
  String measure(ObjectNode summary) throws IOException {
    var asked = next().strip();
    return reply(() -> Points.write(folder, asked.substring(asked.lastIndexOf(' ') + 1), summary));
  }

  /** What happens between the request for a point and the reply. */
  interface Measuring {
    void run() throws IOException;
  }

  /** Replies to one request; returns the next line of the output or of the errors. */
  String reply(Measuring measuring) {
    var line = new ByteArrayInputStream(new byte[] {'\n'});
    var replies =
        new InputStream() {
          @Override
          public int read() throws IOException {
            if (line.available() > 0) {
              measuring.run();
            }
            return line.read();
          }

          @Override
          public int read(byte[] bytes, int offset, int length) throws IOException {
            return super.read(bytes, offset, Math.min(1, length));
          }
        };
    return conduct(replies).lines().toList().get(1) + "\n";
  }

  private String conduct(InputStream replies) {
    var said = new StringWriter();
    var writer = new PrintWriter(said, true);
    var standardInput = System.in;
    System.setIn(replies);
    try {
      new CommandLine(command).setOut(writer).setErr(writer).execute("conduct", "--out=" + folder);
    } finally {
      System.setIn(standardInput);
    }
    return said.toString();
  }
}
