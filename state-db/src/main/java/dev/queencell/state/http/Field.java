package dev.queencell.state.http;

import dev.queencell.api.grant.Grants;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.Numbers;
import dev.queencell.state.control.Ids;
import dev.queencell.state.control.Keys;
import dev.queencell.state.control.Refusal;
import io.javalin.http.Context;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * One named input of a request: the body, a field of the body, a path segment or a query parameter.
 * Every read is bounded, and either returns a validated value or throws an error that names the
 * field and the values that it accepts. A missing field reads as null unless it is required; JSON
 * null counts as missing.
 *
 * @param onRead called with the name of each member that is read
 */
public record Field(String name, JsonNode value, boolean isRequired, Consumer<String> onRead) {
  private static final int NAME_CHARS_MAX = 200;
  private static final int EMAIL_BYTES_MAX = 254;
  private static final int SECRET_CHARS_MAX = 4096;
  private static final int URL_CHARS_MAX = 300;
  private static final int ECHOED_CHARS_MAX = 80;
  public static final long BODY_BYTES_MAX = 1024 * 1024;

  /** The attribute of a request that holds its body. */
  private static final String BODY = "queencell.body";

  private static final Pattern SLUG = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
  private static final Pattern KEY_HASH = Pattern.compile("[0-9a-f]{64}");
  private static final Pattern EMAIL = Pattern.compile("[^@\\s\\p{Cntrl}]+@[^@\\s\\p{Cntrl}]+");
  private static final Pattern VISIBLE = Pattern.compile("[\\x21-\\x7e]+");
  private static final Pattern KEY_TEXT = Pattern.compile("qk_[\\w-]+");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

  public Field(String name, JsonNode value, boolean isRequired) {
    this(name, value, isRequired, _ -> {});
  }

  /**
   * Reads the body: 413 over the cap, 400 when it is not one JSON object or has {@code grants}. A
   * key that is issued without its grants would allow more than its owner intended.
   */
  public static Field body(Context ctx) {
    var body = bodyWithGrants(ctx);
    body.refuseGrants();
    return body;
  }

  /** Reads the body of a call that takes a {@link #key}, or else calls {@link #refuseGrants}. */
  public static Field bodyWithGrants(Context ctx) {
    return UnreadInputs.of(ctx).track(object(bytes(ctx)));
  }

  public void refuseGrants() {
    var grants = optional("grants");
    if (grants.isNonEmpty()) {
      throw grants.refusal(
          "is accepted only in place of scopes, by a call that creates an API key");
    }
  }

  /** The request for an API key with this body's {@code scopes} or {@code grants}. */
  public Keys.Issue key(String keyName, String keyHash) {
    var grants = optional("grants");
    if (!grants.isNonEmpty()) {
      return new Keys.Issue(keyName, keyHash, required("scopes").choices(Keys.SCOPES), null);
    }
    if (optional("scopes").isNonEmpty()) {
      throw grants.refusal("takes the place of scopes; send only one of them");
    }
    try {
      return new Keys.Issue(
          keyName, keyHash, List.of(), Grants.read(grants.value).json().toString());
    } catch (IllegalArgumentException e) {
      throw Refusal.invalid(e.getMessage()).about(e.getMessage().split(" ", 2)[0]);
    }
  }

  /** False for a missing, null, false or empty value. */
  private boolean isNonEmpty() {
    if (value.isContainer()) {
      return !value.isEmpty();
    }
    return !isAbsent() && value.booleanValue(true) && !"".equals(value.stringValue(null));
  }

  /** The bytes of the body, which is read only once. */
  public static byte[] bytes(Context ctx) {
    return ctx.attributeOrCompute(BODY, _ -> HttpServer.body(ctx, BODY_BYTES_MAX));
  }

  /** Parses a body, with the control plane's error messages. */
  public static ObjectNode object(byte[] bytes) {
    try {
      return Json.readObject(bytes);
    } catch (HttpProblem e) {
      throw Refusal.invalid(e.getMessage());
    }
  }

  /** A path segment, with the name that error messages use for it. */
  public static Field path(Context ctx, String part, String name) {
    return new Field(name, StringNode.valueOf(ctx.pathParam(part)), true);
  }

  public static Field query(Context ctx, String name) {
    return Field.of(name, queryText(ctx, name));
  }

  /** A query parameter as it was sent, or null. */
  public static String queryText(Context ctx, String name) {
    UnreadInputs.of(ctx).noteParameter(name);
    return ctx.queryParam(name);
  }

  /** A field for any string, which may be null. */
  public static Field of(String name, String text) {
    return new Field(name, Json.mapper().valueToTree(text), false);
  }

  public Field required(String member) {
    return member(member, true);
  }

  public Field optional(String member) {
    return member(member, false);
  }

  private Field member(String member, boolean required) {
    onRead.accept(member);
    return new Field(name.isEmpty() ? member : name + "." + member, value.path(member), required);
  }

  /** This field; if it is missing, throws an error with this description of the accepted values. */
  public Field require(String takes) {
    if (isAbsent()) {
      throw missing(takes);
    }
    return this;
  }

  /** This field, with the fallback where it is missing. */
  public Field or(Object fallback) {
    return isAbsent() ? new Field(name, Json.mapper().valueToTree(fallback), isRequired) : this;
  }

  /** A slug, trimmed and lower-cased. */
  public String slug() {
    return text("a DNS label of 1 to 63 characters").map(this::checkSlug).orElse(null);
  }

  /** A slug or an id. */
  public String reference() {
    return text("a slug").map(text -> Ids.isUuid(text) ? text : checkSlug(text)).orElse(null);
  }

  private String checkSlug(String text) {
    var slug = lowerCase(text);
    if (!SLUG.matcher(slug).matches()) {
      throw wrong("a DNS label: 1 to 63 of a-z, 0-9 and '-', no '-' at either end");
    }
    return slug;
  }

  /** Human-readable text, trimmed, without control characters. */
  public String label() {
    var text = text("a string of 1 to %d characters".formatted(NAME_CHARS_MAX)).map(String::strip);
    return checked(
        text,
        label ->
            !label.isEmpty() && label.length() <= NAME_CHARS_MAX && !CONTROL.matcher(label).find(),
        "is empty, longer than %d characters or contains a control character"
            .formatted(NAME_CHARS_MAX));
  }

  /** An address, lower-cased. */
  public String email() {
    return checked(
        text("an address").map(Field::lowerCase),
        email ->
            email.getBytes(StandardCharsets.UTF_8).length <= EMAIL_BYTES_MAX
                && EMAIL.matcher(email).matches(),
        "is not an email address of at most %d bytes".formatted(EMAIL_BYTES_MAX));
  }

  /** Any string, such as a password, that is validated elsewhere. */
  public String anyText() {
    return anyText(SECRET_CHARS_MAX);
  }

  public String anyText(int charsMax) {
    var complaint = "is longer than %d characters".formatted(charsMax);
    return checked(
        text("a text"), text -> text.codePointCount(0, text.length()) <= charsMax, complaint);
  }

  /** A required string, unchanged, of at most {@code charsMax} characters. */
  public String shortText(int charsMax) {
    var takes = "a string of 1 to " + charsMax + " characters";
    return text(takes)
        .filter(text -> !text.isEmpty() && text.length() <= charsMax)
        .orElseThrow(() -> missing(takes));
  }

  /** A secret that is sent in an HTTP header. */
  public String headerSecret() {
    var complaint = "takes visible ASCII characters without spaces";
    return checked(Optional.ofNullable(anyText()), VISIBLE.asMatchPredicate(), complaint);
  }

  public String keyHash() {
    var takes = "64 lower-case hex digits: the SHA-256 of the key";
    return checked(text(takes), KEY_HASH.asMatchPredicate(), "takes " + takes);
  }

  public String choice(List<String> accepted) {
    return parsed(
        "one of " + String.join(", ", accepted), text -> accepted.contains(text) ? text : null);
  }

  public UUID uuid() {
    return parsed("a UUID", text -> Ids.isUuid(text) ? UUID.fromString(text) : null);
  }

  /** A broker's address: {@code http://host:port}, nothing behind it. */
  public String baseUrl() {
    return parsed("a URL like http://127.0.0.1:6632", Field::bareHttp);
  }

  private static String bareHttp(String text) {
    try {
      var url = new URI(text.strip());
      boolean bare =
          text.length() <= URL_CHARS_MAX
              && "http".equalsIgnoreCase(url.getScheme())
              && url.getHost() != null
              && url.getRawQuery() == null
              && url.getRawFragment() == null
              && url.getRawUserInfo() == null
              && (url.getRawPath().isEmpty() || url.getRawPath().equals("/"));
      int port = url.getPort() < 0 ? 80 : url.getPort();
      return bare ? "http://%s:%d".formatted(lowerCase(url.getHost()), port) : null;
    } catch (URISyntaxException e) {
      return null;
    }
  }

  public YearMonth month() {
    var takes = "a calendar month like 2026-11";
    try {
      return text(takes).map(YearMonth::parse).orElse(null);
    } catch (DateTimeException e) {
      throw refusal("takes " + takes);
    }
  }

  public Long number(long min, long max) {
    Predicate<JsonNode> whole = node -> node.isIntegralNumber() && node.canConvertToLong();
    var fits = whole.and(node -> node.longValue() >= min && node.longValue() <= max);
    return node(range(min, max), fits).map(JsonNode::longValue).orElse(null);
  }

  /** A count of at least 1, from a query parameter. */
  public int count(int fallback, int max) {
    var number = Numbers.parse(or(fallback).value.asString(), 1, max);
    return (int) number.orElseThrow(() -> refusal("takes " + range(1, max)));
  }

  /** A query parameter that is a whole number from 0; 0 when it is absent. */
  public long wholeOrZero() {
    return Numbers.parse(or("0").anyText(), 0, Integer.MAX_VALUE)
        .orElseThrow(() -> refusal("takes a whole number from 0"));
  }

  private static String range(long min, long max) {
    return "a whole number from " + min + " to " + max;
  }

  public Boolean flag() {
    return node("true or false", JsonNode::isBoolean).map(JsonNode::booleanValue).orElse(null);
  }

  /** A list of at most {@code max} texts, each read under its own name. */
  public <T> List<T> list(int max, String what, Function<Field, T> reader) {
    return given("a list of at most %d %s".formatted(max, what))
        .map(_ -> elements(max, "texts", JsonNode::isString, "is not a string", reader))
        .orElse(null);
  }

  /** A required list of texts from a closed choice, at least one. */
  List<String> choices(List<String> accepted) {
    var takes = "at least one of " + String.join(", ", accepted);
    var chosen = require(takes).list(accepted.size(), "texts", one -> one.choice(accepted));
    if (chosen.isEmpty()) {
      throw refusal("is empty; it takes " + takes);
    }
    return chosen.stream().distinct().toList();
  }

  /** A required list of at most {@code max} objects, each read under its own name. */
  public <T> List<T> objects(int max, Function<Field, T> reader) {
    return elements(max, "objects", JsonNode::isObject, "is not an object", reader);
  }

  private <T> List<T> elements(
      int max,
      String kinds,
      Predicate<JsonNode> fits,
      String complaint,
      Function<Field, T> reader) {
    if (!value.isArray() || value.size() > max) {
      throw refusal("takes a list of at most %d %s".formatted(max, kinds));
    }
    var list = new ArrayList<T>();
    for (var node : value) {
      var element = new Field(name + "[" + list.size() + "]", node, true);
      if (!fits.test(node)) {
        throw element.refusal(complaint);
      }
      list.add(reader.apply(element));
    }
    return list;
  }

  /** The value, if it has the type that the field accepts. */
  public Optional<JsonNode> node(String takes, Predicate<JsonNode> fits) {
    return Optional.ofNullable(checked(given(takes), fits, "takes " + takes));
  }

  private Optional<JsonNode> given(String takes) {
    if (isAbsent() && isRequired) {
      throw missing(takes);
    }
    return isAbsent() ? Optional.empty() : Optional.of(value);
  }

  private boolean isAbsent() {
    return value.isMissingNode() || value.isNull();
  }

  /** A text that the database can hold. */
  private Optional<String> text(String takes) {
    var node = checked(given(takes), JsonNode::isString, "is not a string");
    if (node != null && node.stringValue().contains("\0")) {
      throw refusal("contains a NUL character");
    }
    return Optional.ofNullable(node).map(JsonNode::stringValue);
  }

  /** The parser returns null for invalid text. */
  private <T> T parsed(String takes, Function<String, T> parser) {
    var text = text(takes);
    return text.isEmpty() ? null : text.map(parser).orElseThrow(() -> wrong(takes));
  }

  private <T> T checked(Optional<T> given, Predicate<T> rule, String complaint) {
    return given.isEmpty() ? null : given.filter(rule).orElseThrow(() -> refusal(complaint));
  }

  private HttpProblem missing(String takes) {
    return refusal("is missing; it takes " + takes);
  }

  private HttpProblem wrong(String takes) {
    return refusal("is '%s'; it takes %s".formatted(cut(value.stringValue()), takes));
  }

  public HttpProblem refusal(String complaint) {
    return Refusal.invalid(name + " " + complaint).about(name);
  }

  public static String lowerCase(String text) {
    return text.strip().toLowerCase(Locale.ROOT);
  }

  /**
   * Shortens echoed input to one short line, and hides an API key that was sent in the wrong field.
   */
  public static String cut(String text) {
    var line = KEY_TEXT.matcher(CONTROL.matcher(text).replaceAll("?")).replaceAll("qk_…");
    return line.length() <= ECHOED_CHARS_MAX ? line : line.substring(0, ECHOED_CHARS_MAX) + "…";
  }
}
