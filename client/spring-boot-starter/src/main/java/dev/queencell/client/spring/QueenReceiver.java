package dev.queencell.client.spring;

import dev.queencell.client.Codec;
import dev.queencell.client.Message;
import dev.queencell.client.TargetReceiver;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.http.HttpEntity;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;

/**
 * A {@link TargetReceiver} for Spring controllers, with the application's JSON mapper. The starter
 * defines this bean if the property {@code queen.target-secret} is set. Thread-safe.
 */
public class QueenReceiver {
  private static final MediaType TEXT = new MediaType(MediaType.TEXT_PLAIN, StandardCharsets.UTF_8);

  private final TargetReceiver receiver;
  private final PayloadCodecs codecs;

  /** Takes the secrets as {@link TargetReceiver} does. */
  public QueenReceiver(String secrets, PayloadCodecs codecs) {
    this.receiver = new TargetReceiver(secrets);
    this.codecs = codecs;
  }

  /** Serves one call, and runs the handler on the calling thread; return the result as it is. */
  public <T> ResponseEntity<String> receive(
      HttpEntity<byte[]> call, Class<T> type, Message.Handler<T> handler) {
    return serve(call, type, handler);
  }

  /** The same for a payload of a generic type. */
  public <T> ResponseEntity<String> receive(
      HttpEntity<byte[]> call, ParameterizedTypeReference<T> type, Message.Handler<T> handler) {
    return serve(call, type.getType(), handler);
  }

  private <T> ResponseEntity<String> serve(
      HttpEntity<byte[]> call, Type type, Message.Handler<T> handler) {
    var headers = new HashMap<String, List<String>>();
    call.getHeaders().forEach(headers::put);
    @SuppressWarnings("unchecked") // the codec of a type returns values of that type
    var codec = (Codec<T>) codecs.of(type);
    var body = Objects.requireNonNullElse(call.getBody(), new byte[0]);
    var response = receiver.receive(headers, body, codec, handler);
    var entity = ResponseEntity.status(response.status());
    response.headers().forEach(entity::header);
    return response.body().isEmpty()
        ? entity.build()
        : entity.contentType(TEXT).body(response.body());
  }
}
