package dev.queencell.proxy.features.targets;

import dev.queencell.api.json.JsonScan;
import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.proxy.egress.Endpoints;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The response of a pop. Payloads are sent from it byte for byte, without a copy. When the last one
 * has been sent, it frees its memory, so a call that waits for its response holds none.
 */
final class Popped {
  /** The JDK copies each write to a native buffer, which it keeps. */
  private static final int WRITE_BYTES_MAX = 16 * 1024;

  /** One message's part of the response. For one thread. */
  final class Payload implements Endpoints.Body, AutoCloseable {
    private final int from;
    private final int to;
    private boolean isClosed;

    private Payload(int from, int to) {
      this.from = from;
      this.to = to;
      unsent.incrementAndGet();
    }

    @Override
    public int length() {
      return to - from;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
      for (int at = from; at < to; at += WRITE_BYTES_MAX) {
        out.write(json, at, Math.min(WRITE_BYTES_MAX, to - at));
      }
    }

    /** Gives up the bytes. Idempotent. */
    @Override
    public void close() {
      if (!isClosed && unsent.decrementAndGet() == 0) {
        json = null;
        onFreed.run();
      }
      isClosed = true;
    }

    @Override
    public void sent() {
      close();
    }
  }

  private final Runnable onFreed;
  private final AtomicInteger unsent = new AtomicInteger();
  private volatile byte[] json;

  private Popped(byte[] json, Runnable onFreed) {
    this.json = json;
    this.onFreed = onFreed;
  }

  /**
   * The messages of a response.
   *
   * @param onFreed is called when all payloads are closed, unless there is none
   */
  static List<Job> jobs(byte[] json, Runnable onFreed) {
    var popped = new Popped(json, onFreed);
    var jobs = new ArrayList<Job>();
    var scan = new JsonScan(json);
    scan.open();
    for (var name = scan.nextName(); name != null; name = scan.nextName()) {
      if (name.equals("messages")) {
        scan.open();
        while (scan.nextElement()) {
          jobs.add(popped.job(scan));
        }
      } else {
        scan.skip();
      }
    }
    return jobs;
  }

  private Job job(JsonScan scan) {
    var fields = new HashMap<String, String>();
    var headers = new LinkedHashMap<String, String>();
    Payload payload = null;
    scan.open();
    for (var name = scan.nextName(); name != null; name = scan.nextName()) {
      switch (name) {
        case "headers" -> readHeaders(scan, headers);
        case "data" -> {
          int from = scan.mark();
          scan.skip();
          payload = new Payload(from, scan.mark());
        }
        default -> fields.put(name, text(scan));
      }
    }
    return new Job(fields, headers, payload, !fields.containsKey("undecryptable"));
  }

  private void readHeaders(JsonScan scan, Map<String, String> headers) {
    if (scan.kind() != Kind.OBJECT) {
      scan.skip();
      return;
    }
    scan.open();
    for (var name = scan.nextName(); name != null; name = scan.nextName()) {
      headers.put(name, text(scan));
    }
  }

  /** A string's value, or the JSON of anything else. */
  private String text(JsonScan scan) {
    if (scan.kind() == Kind.STRING) {
      return scan.text(null);
    }
    int from = scan.mark();
    scan.skip();
    return new String(json, from, scan.mark() - from, StandardCharsets.UTF_8);
  }
}
