package dev.queencell.broker.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StoredPageTest {
  private static Stream<Document> rows() {
    return Stream.of(Document.of("a", 1), Document.of("b", List.of()));
  }

  private static List<String> pieces(StoredPage page) {
    var pieces = new ArrayList<String>();
    do {
      var piece = page.nextChunk(1);
      pieces.add(new String(piece.buffer(), 0, piece.size(), UTF_8));
    } while (page.hasMore());
    return pieces;
  }

  @Test
  void anArrayIsWrittenPieceByPiece() {
    assertEquals(List.of("[{\"a\":1}", ",{\"b\":[]}]"), pieces(StoredPage.array(rows())));
    assertEquals(List.of("[]"), pieces(StoredPage.array(Stream.empty())));
  }

  @Test
  void anObjectIsWrittenPieceByPiece() {
    assertEquals(List.of("{\"a\":1", ",\"b\":[]}"), pieces(StoredPage.object(rows())));
    assertEquals(List.of("{}"), pieces(StoredPage.object(Stream.empty())));
  }
}
