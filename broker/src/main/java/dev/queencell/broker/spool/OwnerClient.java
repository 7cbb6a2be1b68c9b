package dev.queencell.broker.spool;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.BlockingClient;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * The HTTP client with which a standby broker calls the broker that owns the database. It sends the
 * messages that were spooled to disk during an outage to the internal route {@value #PATH}, in the
 * spool's record format, with tenant, ids and producer, and with decrypted payloads. That route
 * needs an administrator's token if authentication is on. Thread-safe.
 */
public final class OwnerClient implements AutoCloseable {
  public static final String PATH = "/internal/api/spool";

  private static final Logger LOG = LoggerFactory.getLogger(OwnerClient.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Each push takes a connection; the owner stores concurrent ones in one commit. */
  private static final int PUSHES_MAX = 128;

  private final Semaphore pushes = new Semaphore(PUSHES_MAX, true);
  private final String token;
  private final BlockingClient client = new BlockingClient(Duration.ofSeconds(5));

  /**
   * @param token sent as bearer token; null sends none
   */
  public OwnerClient(String token) {
    this.token = token;
  }

  /**
   * Decodes the messages of a request body that this client has sent.
   *
   * @throws IllegalArgumentException when the body is malformed or has another tenant's record
   */
  public static List<PushItem> read(byte[] body, UUID tenant) {
    var items = new ArrayList<PushItem>();
    var bytes = ByteBuffer.wrap(body);
    while (bytes.hasRemaining()) {
      if (bytes.remaining() < SpoolRecord.HEADER_BYTES) {
        throw new IllegalArgumentException("a record is truncated");
      }
      int length = bytes.getInt();
      int checksum = bytes.getInt();
      if (length < 0 || length > bytes.remaining()) {
        throw new IllegalArgumentException("a record is truncated");
      }
      var record = new byte[length];
      bytes.get(record);
      var decoded =
          SpoolRecord.checksum(record, 0, length) == checksum
              ? SpoolRecord.decode(record, PayloadCipher.NONE)
              : null;
      if (decoded == null || !decoded.tenant().equals(tenant)) {
        throw new IllegalArgumentException("a record can't be read");
      }
      items.add(decoded.item());
    }
    return items;
  }

  List<PushOutcome> push(String ownerUrl, UUID tenant, List<PushItem> items) {
    var records = new ArrayList<byte[]>();
    items.forEach(i -> records.add(new SpoolRecord(tenant, i).encode(PayloadCipher.NONE)));
    var request =
        BlockingClient.request(ownerUrl + PATH, TIMEOUT, token)
            .header(InternalHeader.TENANT.field, tenant.toString())
            .POST(BodyPublishers.ofByteArrays(records));
    pushes.acquireUninterruptibly();
    try {
      var response = client.fetch(request, Integer.MAX_VALUE);
      if (response.statusCode() == 401 || response.statusCode() == 403) {
        LOG.warn("the active broker accepts spooled messages only with an administrator's token");
      }
      if (response.statusCode() != 201) {
        if (Json.readObjectOrEmpty(response.body()).path("code").asString("").equals("moved")) {
          throw EngineUnavailableException.moving(true);
        }
        throw new EngineUnavailableException(
            "the active broker returned " + response.statusCode(), null);
      }
      return outcomes(items, Json.mapper().readTree(response.body()));
    } catch (IOException | JacksonException e) {
      throw new EngineUnavailableException("the active broker can't be reached: " + e, null);
    } finally {
      pushes.release();
    }
  }

  /** Sends a request to the owner; see {@link BlockingClient#start}. */
  public CompletableFuture<HttpResponse<InputStream>> ask(HttpRequest request) {
    return client.start(request);
  }

  private static List<PushOutcome> outcomes(List<PushItem> items, JsonNode response) {
    var outcomes = new ArrayList<PushOutcome>();
    for (int i = 0; i < items.size(); i++) {
      var id = items.get(i).transactionId();
      var row = response.get(i);
      var status = row == null ? "" : row.path("status").asString("");
      outcomes.add(
          switch (status) {
            case "queued", "duplicate" -> new PushOutcome(Status.QUEUED, items.get(i).id(), id);
            default -> PushOutcome.failed(id, failure(response.path(i)));
          });
    }
    return outcomes;
  }

  /** The failure in an element of the owner's response; an unknown cause counts as a refusal. */
  static PushOutcome.Failure failure(JsonNode row) {
    var text = row.path("error").asString(null);
    var name = row.path("cause").asString("");
    var cause = Stream.of(PushOutcome.Cause.values()).filter(one -> one.name().equals(name));
    return new PushOutcome.Failure(
        cause.findFirst().orElse(PushOutcome.Cause.REFUSED), row.path("code").asString(null), text);
  }

  @Override
  public void close() {
    client.close();
  }
}
