package dev.queencell.broker.http;

import dev.queencell.broker.json.JsonOut;
import java.util.List;
import java.util.stream.Stream;

/**
 * An answer that lists stored items, which together may be larger than its tenant's share of
 * memory. The page's rows are chosen first, and then read and sent piece by piece. Nothing of the
 * database is held between two pieces. Used by one thread.
 */
public final class StoredPage {
  /** The chosen rows of a page that have not been read yet. */
  public interface Rows {
    boolean hasMore();

    /** Reads the rows up to the one that passes {@code bytesMax}, without those that are gone. */
    List<Document> next(long bytesMax);

    /** The heap that remembering the rows takes, roughly. */
    long heldBytes();

    /** False when a bound has left a row out, or a row was deleted before it was read. */
    boolean isComplete();
  }

  /** Makes the fields that follow the rows. */
  public interface Ending {
    Document of(int rows, boolean complete);
  }

  /** What a stream of rows is taken to hold between two pieces. */
  private static final long MADE_AHEAD_BYTES = 1024 * 1024;

  /** Null for a page of {@link Rows}. */
  private final JsonPieces made;

  private final String field;
  private final Rows rows;
  private final Ending ending;
  private boolean begun;
  private int rowsWritten;

  /**
   * Describes a page.
   *
   * @param field the name of the rows' array, which is the first field of the answer
   */
  public StoredPage(String field, Rows rows, Ending ending) {
    this(null, field, rows, ending);
  }

  private StoredPage(JsonPieces made, String field, Rows rows, Ending ending) {
    this.made = made;
    this.field = field;
    this.rows = rows;
    this.ending = ending;
  }

  /** An answer that is an array; its elements are made when their piece is due. */
  public static StoredPage array(Stream<Document> elements) {
    return new StoredPage(JsonPieces.array(elements), null, null, null);
  }

  /** The same for an object with the fields of all parts. */
  public static StoredPage object(Stream<Document> parts) {
    return new StoredPage(JsonPieces.object(parts), null, null, null);
  }

  /** Whether a piece follows the one that was made last. */
  boolean hasMore() {
    return made == null ? rows.hasMore() : made.hasMore();
  }

  long heldBytes() {
    return made == null ? rows.heldBytes() : MADE_AHEAD_BYTES;
  }

  /** Reads the next piece of the answer's text; a small page has only one. */
  JsonOut nextPiece(long bytesMax) {
    if (made != null) {
      return made.next(bytesMax);
    }
    List<Document> piece = rows.hasMore() ? rows.next(bytesMax) : List.of();
    var end = hasMore() ? null : ending.of(rowsWritten + piece.size(), rows.isComplete());
    var out =
        new JsonOut(Math.toIntExact(Document.expectedBytes(piece) + Document.expectedBytes(end)));
    if (!begun) {
      begun = true;
      out.raw('{').field(field).raw('[');
    }
    for (var row : piece) {
      if (rowsWritten++ > 0) {
        out.raw(',');
      }
      Document.write(out, row);
    }
    return hasMore() ? out : end.writeFields(out.raw(']')).raw('}');
  }
}
