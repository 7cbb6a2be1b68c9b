package dev.queencell.loader.measure;

import dev.queencell.platform.TextFile;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * A text file that a run writes line by line. A write error is remembered and does not fail the
 * run. Thread-safe.
 */
public final class LineFile implements AutoCloseable {
  private static final int SHOWN_CHARS_MAX = 60;

  private final BufferedWriter out;
  private volatile String problem = "";

  private interface Step {
    void run() throws IOException;
  }

  public LineFile(Path file) throws IOException {
    out = Files.newBufferedWriter(file);
  }

  public void write(String line) {
    if (problem.isEmpty()) {
      attempt(() -> out.write(line + "\n"));
    }
  }

  void flush() {
    attempt(out::flush);
  }

  @Override
  public void close() {
    attempt(out::close);
  }

  private void attempt(Step step) {
    try {
      step.run();
    } catch (IOException e) {
      problem = Reason.of(e);
    }
  }

  /** Why the file is incomplete; empty when it is not. */
  public String problem() {
    return problem;
  }

  /**
   * Reads a file of any length line by line, without an editor's byte order mark.
   *
   * @param wanted the error text for an invalid line, which follows the line's own text
   * @param reader throws any runtime exception for such a line
   */
  public static void read(Path file, String wanted, Consumer<String> reader) throws IOException {
    try (var in = TextFile.openLeniently(file)) {
      long number = 0;
      for (var line = in.readLine(); line != null; line = in.readLine()) {
        number++;
        try {
          reader.accept(line);
        } catch (RuntimeException e) {
          var shown = line.substring(0, Math.min(SHOWN_CHARS_MAX, line.length()));
          throw new IOException("%s line %d is '%s'%s".formatted(file, number, shown, wanted), e);
        }
      }
    }
  }
}
