package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;
import static dev.queencell.api.sqs.SqsError.MISSING_PARAMETER;

import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.storage.Slice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The parameters of an SQS request, or one nested structure of them, independent of the protocol.
 * JSON and Query requests are parsed into the same bounded tree. Its leaves are well-formed UTF-8;
 * in JSON they are slices of the request body, unless they had escapes. Only lists and maps are
 * named differently in the two protocols, see {@link Plural}.
 *
 * <p>An absent optional parameter reads as null, empty or a default. An accessor throws {@link
 * SqsException} for one of the wrong shape. Not thread-safe.
 */
final class Parameters {
  /** The most nodes in a request. Ten messages with ten attributes each take up to 700. */
  static final int NODES_MAX = 1_000;

  /** The deepest nesting in a request. A message attribute's value in a batch is on level 6. */
  static final int DEPTH_MAX = 8;

  private static final Comparator<String> BY_NUMBER =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  private final Tree tree;
  private final int depth;
  private final boolean listsEntries;
  private Slice value;

  /** Whether the members were sent as a JSON array. */
  private boolean isArray;

  /** A list's elements are keyed by their numbers. Null until there is a member. */
  private Map<String, Parameters> members;

  private static final class Tree {
    final SqsProtocol protocol;
    int nodes;

    /** The list of a batch's entries has more elements than a batch may have. */
    boolean hasTooManyEntries;

    Tree(SqsProtocol protocol) {
      this.protocol = protocol;
    }
  }

  /** The root of a request, without parameters yet. */
  Parameters(SqsProtocol protocol) {
    this(new Tree(protocol), 0, false);
  }

  private Parameters(Tree tree, int depth, boolean listsEntries) {
    this.tree = tree;
    this.depth = depth;
    this.listsEntries = listsEntries;
  }

  /** Returns the member of a name, adding it if it is new; refuses a request that is too large. */
  Parameters member(String name) {
    var member = find(name);
    if (member == null) {
      if (++tree.nodes > NODES_MAX || depth == DEPTH_MAX) {
        throw tooLarge();
      }
      if (members == null) {
        members = LinkedHashMap.newLinkedHashMap(4);
      }
      member = new Parameters(tree, depth + 1, depth == 0 && Batch.namesEntries(name));
      members.put(name, member);
      tree.hasTooManyEntries |= listsEntries && members.size() > Batch.ENTRIES_MAX;
    }
    return member;
  }

  private SqsException tooLarge() {
    return tree.hasTooManyEntries
        ? Batch.tooManyEntries()
        : INVALID_PARAMETER_VALUE.because(
            "The request has more than %d parameters, or more than %d levels of them."
                .formatted(NODES_MAX, DEPTH_MAX));
  }

  void markAsArray() {
    isArray = true;
  }

  void set(Slice utf8) {
    value = utf8;
  }

  private Parameters find(String name) {
    return members == null ? null : members.get(name);
  }

  Slice bytes(String name) {
    var member = find(name);
    return member == null ? null : member.leaf(name);
  }

  private Slice leaf(String name) {
    if (value == null) {
      throw INVALID_PARAMETER_VALUE.because(name + " must be a single value.");
    }
    return value;
  }

  String text(String name) {
    var bytes = bytes(name);
    return bytes == null ? null : bytes.text();
  }

  /** A required, non-empty parameter. */
  String required(String name) {
    var text = text(name);
    if (text == null || text.isEmpty()) {
      throw missing(name);
    }
    return text;
  }

  static SqsException missing(String name) {
    return MISSING_PARAMETER.because("The parameter " + name + " is required.");
  }

  /** A whole number within bounds; {@code absent} when the parameter is not there. */
  int number(String name, int min, int max, int absent) {
    var text = text(name);
    if (text == null) {
      return absent;
    }
    long number = wholeNumber(text);
    if (number < min || number > max) {
      throw INVALID_PARAMETER_VALUE.because(
          "%s must be a whole number from %d to %d, not %s."
              .formatted(name, min, max, Texts.quoted(text)));
    }
    return (int) number;
  }

  /** The value of 1 to 18 ASCII digits; -1 for any other text. */
  static long wholeNumber(String text) {
    long number = text.isEmpty() || text.length() > 18 ? -1 : 0;
    for (int i = 0; i < text.length() && number >= 0; i++) {
      char c = text.charAt(i);
      number = c < '0' || c > '9' ? -1 : 10 * number + (c - '0');
    }
    return number;
  }

  /** A list of structures; empty when it is absent. */
  List<Parameters> structures(Plural name) {
    boolean isJson = tree.protocol == SqsProtocol.JSON;
    var list = find(isJson ? name.json() : name.query());
    if (list == null) {
      return List.of();
    }
    if (isJson) {
      return List.copyOf(list.container(name).values());
    }
    // A form may omit the number of a single element, and sends an empty list as "Name=".
    var elements = new ArrayList<Parameters>();
    var numbers = list.members == null ? List.<String>of() : list.members.keySet();
    if ((list.value != null && list.value.length() > 0)
        || numbers.stream().anyMatch(number -> wholeNumber(number) < 0)) {
      elements.add(list);
    }
    numbers.stream()
        .filter(number -> wholeNumber(number) >= 0)
        .sorted(BY_NUMBER)
        .forEach(number -> elements.add(list.members.get(number)));
    return List.copyOf(elements);
  }

  private Map<String, Parameters> container(Plural name) {
    boolean isList = name.key() == null;
    if (value != null || (members != null && isArray != isList)) {
      throw INVALID_PARAMETER_VALUE.because(
          name.json() + (isList ? " must be a list." : " must be a map."));
    }
    return members == null ? Map.of() : members;
  }

  /** A list of strings; empty when it is absent. */
  List<String> texts(Plural name) {
    return structures(name).stream().map(element -> element.leaf(name.query()).text()).toList();
  }

  /** A map of structures; empty when it is absent. */
  Map<String, Parameters> structureMap(Plural name) {
    if (tree.protocol == SqsProtocol.JSON) {
      var map = find(name.json());
      return map == null ? Map.of() : map.container(name);
    }
    var map = new LinkedHashMap<String, Parameters>();
    for (var pair : structures(name)) {
      var key = pair.text(name.key());
      if (key == null) {
        throw missing(name.query() + ".N." + name.key());
      }
      var element = pair.find("Value");
      if (element == null) {
        element = new Parameters(tree, depth, false);
        element.value = Slice.utf8("");
      }
      if (map.put(key, element) != null) {
        throw INVALID_PARAMETER_VALUE.because(
            "%s has %s twice.".formatted(name.json(), Texts.quoted(key)));
      }
    }
    return map;
  }

  /** A map of strings; empty when it is absent. */
  Map<String, String> textMap(Plural name) {
    var map = new LinkedHashMap<String, String>();
    structureMap(name).forEach((key, element) -> map.put(key, element.leaf(name.query()).text()));
    return map;
  }
}
