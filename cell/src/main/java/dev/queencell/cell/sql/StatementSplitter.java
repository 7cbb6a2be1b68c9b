package dev.queencell.cell.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.postgresql.core.Parser;

/**
 * Splits SQL text into statements at semicolons, except those in quotes, dollar quotes or comments
 * (PostgreSQL manual, 4.1 Lexical Structure). Text is fed incrementally, and an unfinished
 * statement is kept until more arrives. Not thread-safe.
 */
final class StatementSplitter {
  /** A semicolon, or text that hides one. An open quote reaches to the end of the text. */
  private static final Pattern TOKEN =
      Pattern.compile(
          """
          ;
          | --[^\\n]*
          | /\\*                                   # comments nest: the driver finds the end
          | (?<=[eE])'(?:[^'\\\\]|\\\\.|'')*+'?    # only here a backslash escapes
          | '(?:[^']|'')*+'?
          | "[^"]*"?
          | (?<![\\w$])(?<tag>[$](?!\\d)\\w*[$]) .*? (?:\\k<tag>|\\z)
          """,
          Pattern.COMMENTS | Pattern.DOTALL | Pattern.UNICODE_CHARACTER_CLASS);

  private final StringBuilder pending = new StringBuilder();

  /** The start of the last token, which further text may continue. */
  private int resumeAt;

  /** Adds text and returns the statements that are complete with it, without their semicolons. */
  List<String> add(String text) {
    var complete = new ArrayList<String>();
    var token = TOKEN.matcher(pending.append(text));
    int next = resumeAt;
    while (next < pending.length() && token.find(next)) {
      resumeAt = token.start();
      next = token.end();
      if (token.group().equals("/*")) {
        next =
            resumeAt + Parser.parseBlockComment(pending.substring(resumeAt).toCharArray(), 0) + 1;
      } else if (token.group().equals(";")) {
        complete.addAll(takeUpTo(token.start()));
        next = 0;
      }
    }
    return complete;
  }

  /** The last statement, which no semicolon has to end; blank text is none. */
  List<String> end() {
    return takeUpTo(pending.length());
  }

  /** Whether anything but white space waits for its end. */
  boolean isInside() {
    return !pending.toString().isBlank();
  }

  private List<String> takeUpTo(int semicolon) {
    var statement = pending.substring(0, semicolon).strip();
    pending.delete(0, semicolon + 1);
    resumeAt = 0;
    return statement.isEmpty() ? List.of() : List.of(statement);
  }
}
