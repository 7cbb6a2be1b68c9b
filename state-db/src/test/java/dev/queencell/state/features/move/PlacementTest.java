package dev.queencell.state.features.move;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the findings for a cluster that the tenant state places on cell a, since move 5. */
class PlacementTest {
  /**
   * A copy is CELL:MOVE:STATE, with a plus if it has data. A cell's name alone is a silent cell.
   * The state "done" is the tenant state's record of a move. Move 4 was undone.
   */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          it has never moved                      | a:0:here+                       | ''
          it has moved here                       | a:5:here+ b:5:gone              | ''
          a move was undone                       | a:5:here b:5:gone               | ''
          two cells are one database              | a:5:here+ b:5:here+             | ''
          it has moved twice since the backup     | a:0:here+ b:7:here+ c:9:here+   | moved to c
          it was empty when it moved              | b:7:here                        | moved to b
          only the tenant state was restored      | a:7:gone b:7:here+              | moved to b
          its cell is down, and it has left       | a b:7:here+                     | moved to b
          its cell is down, and a copy is older   | a b:3:here+                     | ''
          its former cell was restored            | a:5:here+ b:0:here+             | stale on b
          the stale copy is closed                | a:5:here+ b:1:leaving+          | stale on b
          its cell was restored to before it came | b:5:gone                        | lost after b
          the cell that may have it is down       | a:7:gone b                      | ''
          a push has followed the loss            | a:0:here+ b:5:gone              | lost after b
          the cell that it left is removed        | a:0:here+ b:5:done              | lost after b
          the loss is accepted                    | a:5:here+ b:5:done              | ''
          it was restored to before an undone one | a:0:here+ b:4:gone              | ''
          """)
  void theCopyWithTheLatestMoveHasThePresentData(String story, String cells, String expected) {
    var copies = new ArrayList<Copy>();
    var silent = new HashSet<String>();
    Placement.Departure departure = null;
    for (var cell : cells.split(" ", -1)) {
      var parts = cell.replace("+", "").split(":", -1);
      if (parts.length == 1) {
        silent.add(cell);
      } else if (parts[2].equals("done")) {
        departure = new Placement.Departure(parts[0], Long.parseLong(parts[1]));
      } else {
        long move = Long.parseLong(parts[1]);
        copies.add(new Copy(parts[0], new UUID(7, 7), move, parts[2], cell.endsWith("+")));
      }
    }
    var placement = new Placement("a", 5, departure, List.of(4L), copies, silent);

    var findings = new ArrayList<String>();
    placement.newerCopy().ifPresent(copy -> findings.add("moved to " + copy.cell()));
    placement.lostAfter().ifPresent(copy -> findings.add("lost after " + copy.cell()));
    placement.staleCopies().forEach(copy -> findings.add("stale on " + copy.cell()));
    assertEquals(expected, String.join(", ", findings), story);
  }
}
