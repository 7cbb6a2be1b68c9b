package dev.queencell.broker.api.http;

import dev.queencell.broker.api.json.JsonOut;
import java.util.List;
import java.util.stream.Stream;

/**
 * A list response that is streamed, because the stored items in it may exceed the tenant's memory
 * budget. The page's rows are selected first, and then read and sent in chunks. No database session
 * is held between two chunks. Used by one thread.
 */
public final class StoredPage {
  /** Source of the rows of a streamed list response, which are read batch by batch. */
  public interface Rows {
    boolean hasMore();

    /** Reads rows up to the one that exceeds {@code bytesMax}, skipping deleted rows. */
    List<Document> next(long bytesMax);

    /** The approximate heap that this object holds between reads. */
    long heldBytes();

    /** False when a limit has left a row out, or a row was deleted before it was read. */
    boolean isComplete();
  }

  /** Produces the JSON fields that follow the rows in a streamed list response. */
  public interface Ending {
    Document of(int rows, boolean complete);
  }

  /** The heap that a stream of rows is assumed to hold between two chunks. */
  private static final long MADE_AHEAD_BYTES = 1024 * 1024;

  /** Null for a page of {@link Rows}. */
  private final JsonChunks made;

  private final String field;
  private final Rows rows;
  private final Ending ending;
  private boolean begun;
  private int rowsWritten;

  /**
   * Creates a page.
   *
   * @param field the name of the rows' array, which is the first field of the response
   */
  public StoredPage(String field, Rows rows, Ending ending) {
    this(null, field, rows, ending);
  }

  private StoredPage(JsonChunks made, String field, Rows rows, Ending ending) {
    this.made = made;
    this.field = field;
    this.rows = rows;
    this.ending = ending;
  }

  /** A response that is an array, whose elements are produced lazily. */
  public static StoredPage array(Stream<Document> elements) {
    return new StoredPage(JsonChunks.array(elements), null, null, null);
  }

  /** A response that is one object with the fields of all parts, which are produced lazily. */
  public static StoredPage object(Stream<Document> parts) {
    return new StoredPage(JsonChunks.object(parts), null, null, null);
  }

  /** Whether another chunk follows. */
  boolean hasMore() {
    return made == null ? rows.hasMore() : made.hasMore();
  }

  long heldBytes() {
    return made == null ? rows.heldBytes() : MADE_AHEAD_BYTES;
  }

  /** Reads and serialises the next chunk; a small page has only one. */
  JsonOut nextChunk(long bytesMax) {
    if (made != null) {
      return made.next(bytesMax);
    }
    List<Document> chunk = rows.hasMore() ? rows.next(bytesMax) : List.of();
    var end = hasMore() ? null : ending.of(rowsWritten + chunk.size(), rows.isComplete());
    var out =
        new JsonOut(Math.toIntExact(Document.expectedBytes(chunk) + Document.expectedBytes(end)));
    if (!begun) {
      begun = true;
      out.raw('{').field(field).raw('[');
    }
    for (var row : chunk) {
      if (rowsWritten++ > 0) {
        out.raw(',');
      }
      Document.write(out, row);
    }
    return hasMore() ? out : end.writeFields(out.raw(']')).raw('}');
  }
}
