package dev.queencell.broker.features.sqs;

/**
 * The names of an SQS list or map parameter in both protocols. JSON uses one plural name for the
 * collection; the Query protocol repeats a singular name for each element.
 *
 * @param key the Query protocol's name for a map entry's key; null for a list
 */
record Plural(String json, String query, String key) {
  static final Plural ATTRIBUTES = new Plural("Attributes", "Attribute", "Name");
  static final Plural ATTRIBUTE_NAMES = list("AttributeNames", "AttributeName");
  static final Plural TAGS = new Plural("Tags", "Tag", "Key");

  static Plural list(String json, String query) {
    return new Plural(json, query, null);
  }
}
