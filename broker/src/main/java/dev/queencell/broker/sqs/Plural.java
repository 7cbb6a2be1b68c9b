package dev.queencell.broker.sqs;

/**
 * The names of a list or a map. JSON names the whole; the Query protocol repeats a singular name
 * for each element.
 *
 * @param key what the Query protocol calls the key of a map's element; null for a list
 */
record Plural(String json, String query, String key) {
  static final Plural ATTRIBUTES = new Plural("Attributes", "Attribute", "Name");
  static final Plural ATTRIBUTE_NAMES = list("AttributeNames", "AttributeName");
  static final Plural TAGS = new Plural("Tags", "Tag", "Key");

  static Plural list(String json, String query) {
    return new Plural(json, query, null);
  }
}
