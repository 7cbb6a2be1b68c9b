package dev.queencell.broker.http;

import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.store.Slice;
import java.util.ArrayList;
import java.util.Iterator;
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

  /** The JSON that holds the rows. */
  private enum Shape {
    /** An array in a field, which the fields of the {@link Ending} follow. */
    FIELD,
    ARRAY,
    /** One object with the fields of all rows. */
    OBJECT
  }

  /** Rows that are made as they are taken. */
  private record Made(Iterator<Document> documents) implements Rows {
    @Override
    public boolean hasMore() {
      return documents.hasNext();
    }

    @Override
    public List<Document> next(long bytesMax) {
      var piece = new ArrayList<Document>();
      for (long bytes = 0; bytes <= bytesMax && documents.hasNext(); ) {
        piece.add(documents.next());
        bytes += Document.expectedBytes(piece.getLast());
      }
      return piece;
    }

    @Override
    public long heldBytes() {
      return MADE_AHEAD_BYTES;
    }

    @Override
    public boolean isComplete() {
      return true;
    }
  }

  /** What a stream of rows is taken to hold between two pieces. */
  private static final long MADE_AHEAD_BYTES = 1024 * 1024;

  private final Shape shape;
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
    this(Shape.FIELD, field, rows, ending);
  }

  private StoredPage(Shape shape, String field, Rows rows, Ending ending) {
    this.shape = shape;
    this.field = field;
    this.rows = rows;
    this.ending = ending;
  }

  /** An answer that is an array; its elements are made when their piece is due. */
  public static StoredPage array(Stream<Document> elements) {
    return new StoredPage(Shape.ARRAY, null, new Made(elements.iterator()), null);
  }

  /** The same for an object with the fields of all parts. */
  public static StoredPage object(Stream<Document> parts) {
    return new StoredPage(Shape.OBJECT, null, new Made(parts.iterator()), null);
  }

  /** Whether a piece follows the one that was made last. */
  boolean hasMore() {
    return rows.hasMore();
  }

  long heldBytes() {
    return rows.heldBytes();
  }

  /** Reads the next piece of the answer's text; a small page has only one. */
  JsonOut nextPiece(long bytesMax) {
    List<Document> piece = rows.hasMore() ? rows.next(bytesMax) : List.of();
    var end =
        hasMore() || ending == null
            ? null
            : ending.of(rowsWritten + piece.size(), rows.isComplete());
    var out =
        new JsonOut(Math.toIntExact(Document.expectedBytes(piece) + Document.expectedBytes(end)));
    if (!begun) {
      begun = true;
      out.raw(shape == Shape.ARRAY ? '[' : '{');
      if (shape == Shape.FIELD) {
        out.field(field).raw('[');
      }
    }
    for (var row : piece) {
      if (rowsWritten++ > 0) {
        out.raw(',');
      }
      if (shape == Shape.FIELD) {
        Document.write(out, row);
      } else {
        var json = Document.bytes(row);
        int braces = shape == Shape.OBJECT ? 1 : 0;
        out.raw(new Slice(json, braces, json.length - 2 * braces));
      }
    }
    if (hasMore()) {
      return out;
    }
    return switch (shape) {
      case FIELD -> end.writeFields(out.raw(']')).raw('}');
      case ARRAY -> out.raw(']');
      case OBJECT -> out.raw('}');
    };
  }
}
