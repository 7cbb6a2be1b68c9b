package dev.queencell.http.server;

import java.nio.ByteBuffer;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.server.HttpConfiguration;

/**
 * Parses the request line and headers of each request on a connection, with Jetty's parser, and
 * decides whether the request is ordinary enough for the fast path, which bypasses Jetty's request
 * handling: an HTTP/1.1 GET, POST, PUT or DELETE whose body is uncompressed UTF-8 of a known length
 * up to 1 MiB, without {@code Expect}. Nothing is refused here. Any other request, including a
 * malformed one, is left to Jetty, which parses the same bytes again and responds by its own rules.
 */
final class RequestHead implements HttpParser.RequestHandler {
  private static final Set<String> ORDINARY_METHODS = Set.of("GET", "POST", "PUT", "DELETE");

  /** No route without a thread takes a larger body. */
  private static final long BODY_BYTES_MAX = 1024 * 1024;

  private static final int USUAL_FIELDS = 8;

  private final HttpParser parser;
  private final BinaryOperator<String> names;

  String method;

  /** Normalised, see {@link RequestPath}. */
  String path;

  /** The path as the client spelled it. */
  String sentPath;

  /** Null for none. */
  String query;

  HttpFields.Mutable fields;

  /** The request says {@code Connection: close}. */
  boolean closes;

  boolean upgrades;
  private boolean isOrdinary;
  private boolean isOver;

  /** The bytes of the head that the parser has seen. */
  private int parsedBytes;

  RequestHead(HttpConfiguration http, BinaryOperator<String> names) {
    this.names = names;
    parser = parser(this, http);
  }

  /** A parser with the settings of Jetty's own. */
  static HttpParser parser(HttpParser.RequestHandler handler, HttpConfiguration http) {
    var parser = new HttpParser(handler, http.getRequestHeaderSize(), http.getHttpCompliance());
    parser.setHeaderCacheSize(http.getHeaderCacheSize());
    parser.setHeaderCacheCaseSensitive(http.isHeaderCacheCaseSensitive());
    return parser;
  }

  /**
   * Parses the bytes that are new, and consumes none.
   *
   * @param unread from the first byte of the head on
   * @return true when the head is whole, or malformed
   */
  boolean parse(ByteBuffer unread) {
    if (isOver) {
      return true;
    }
    int start = unread.position();
    int end = unread.limit();
    parser.parseNext(unread.position(start + parsedBytes));
    parsedBytes = unread.position() - start;
    unread.limit(end).position(start);
    return isOver;
  }

  boolean isOrdinary() {
    return isOrdinary && bodyBytes() <= BODY_BYTES_MAX && !PlainBody.isNeeded(fields);
  }

  int headBytes() {
    return parsedBytes;
  }

  long bodyBytes() {
    return Math.max(0, parser.getContentLength());
  }

  /** Gets ready for the next request. */
  void reset() {
    parser.reset();
    parsedBytes = 0;
    fields = null;
    isOrdinary = false;
    isOver = false;
  }

  @Override
  public void startRequest(String sentMethod, String target, HttpVersion version) {
    method = sentMethod;
    fields = HttpFields.build(USUAL_FIELDS);
    closes = false;
    upgrades = false;
    isOrdinary =
        version == HttpVersion.HTTP_1_1
            && ORDINARY_METHODS.contains(method)
            && target.startsWith("/");
    if (isOrdinary) {
      split(target);
    }
  }

  /** Throws for a target that Jetty refuses, which the parser reports as a bad message. */
  private void split(String target) {
    int queryAt = target.indexOf('?');
    if (isSimple(target, queryAt < 0 ? target.length() : queryAt)) {
      sentPath = queryAt < 0 ? target : target.substring(0, queryAt);
      path = names.apply(method, sentPath);
      query = queryAt < 0 ? null : target.substring(queryAt + 1);
    } else {
      var uri = HttpURI.build(method, target);
      sentPath = uri.getPath();
      path = RequestPath.plain(method, sentPath, names);
      query = uri.getQuery();
    }
  }

  /** Whether a target needs no decoding, and has no dot segment, parameter or fragment. */
  private static boolean isSimple(String target, int pathEnd) {
    char before = 0;
    for (int i = 0; i < target.length(); i++) {
      char c = target.charAt(i);
      boolean fits =
          i < pathEnd
              ? (before == '/' ? c != '.' && isNameChar(c) : c == '/' || isNameChar(c))
              : c > ' ' && c <= '~' && c != '#' && c != '%';
      if (!fits) {
        return false;
      }
      before = c;
    }
    return true;
  }

  private static boolean isNameChar(char c) {
    return (c >= 'a' && c <= 'z')
        || (c >= '0' && c <= '9')
        || (c >= 'A' && c <= 'Z')
        || c == '-'
        || c == '.'
        || c == '_';
  }

  /** A name or an IPv4 address with its port. Jetty has further rules for every other host. */
  private static boolean isSimpleHost(String host) {
    for (int i = 0; i < host.length(); i++) {
      char c = host.charAt(i);
      if (!isNameChar(c) && (i == 0 || c != ':')) {
        return isBracketed(host);
      }
    }
    return !host.isEmpty();
  }

  private static boolean isBracketed(String host) {
    return host.startsWith("[")
        && host.length() > 2
        && host.chars().allMatch(c -> isNameChar((char) c) || c == ':' || c == '[' || c == ']');
  }

  @Override
  public void parsedHeader(HttpField field) {
    fields.add(field);
    switch (field.getHeader()) {
      case HOST -> isOrdinary &= isSimpleHost(field.getValue());
      case CONNECTION -> closes |= field.contains(HttpHeaderValue.CLOSE.asString());
      case UPGRADE -> upgrades = true;
      case EXPECT, TRANSFER_ENCODING -> isOrdinary = false;
      case null, default -> {}
    }
  }

  @Override
  public boolean headerComplete() {
    isOver = true;
    return true;
  }

  @Override
  public void badMessage(HttpException failure) {
    isOrdinary = false;
    isOver = true;
  }

  // The parser stops at the end of the head, and sees no body.

  @Override
  public boolean content(ByteBuffer bytes) {
    return true;
  }

  @Override
  public boolean contentComplete() {
    return true;
  }

  @Override
  public boolean messageComplete() {
    return true;
  }

  @Override
  public void earlyEOF() {}
}
