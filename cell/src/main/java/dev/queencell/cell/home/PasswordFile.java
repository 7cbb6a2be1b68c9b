package dev.queencell.cell.home;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Reads a password from a file that contains nothing else. */
public final class PasswordFile {
  private static final Pattern LINE_ENDS_AROUND = Pattern.compile("\\A[\\r\\n]+|[\\r\\n]+\\z");

  private PasswordFile() {}

  /** The password: blanks belong to it, line ends around it do not. */
  public static String read(Path file) throws IOException {
    return LINE_ENDS_AROUND.matcher(TextFile.read(file)).replaceAll("");
  }
}
