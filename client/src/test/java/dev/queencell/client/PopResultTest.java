package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.client.internal.json.PopResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

class PopResultTest {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  @Provide
  Arbitrary<List<String>> payloads() {
    Arbitrary<Object> scalar =
        Arbitraries.oneOf(
            Arbitraries.strings().ofMaxLength(20).map(s -> s),
            Arbitraries.longs().map(n -> n),
            Arbitraries.doubles().map(d -> d),
            Arbitraries.of(true, false));
    Arbitrary<Object> value =
        Arbitraries.lazyOf(
            () -> scalar,
            () -> scalar.list().ofMaxSize(4).map(l -> l),
            () ->
                Arbitraries.maps(Arbitraries.strings().ofMaxLength(6), scalar)
                    .ofMaxSize(4)
                    .map(m -> m));
    return value.injectNull(0.05).map(JSON::writeValueAsString).list().ofMaxSize(40);
  }

  @Property
  void anyPayloadsSliceIsExactlyTheTextThatWasPushed(@ForAll("payloads") List<String> payloads) {
    var messages =
        payloads.stream()
            .map(p -> "{\"id\" : \"ü\",\"data\":" + p + " ,\"deliveryAttempt\":1}")
            .collect(Collectors.joining(", "));
    var response = "{\"messages\":[" + messages + "],\"other\":{\"messages\":[{}]}}";

    var popped = new PopResult(new PopResponse(response.getBytes(StandardCharsets.UTF_8), "q", ""));

    assertEquals(
        payloads,
        popped.messages().stream()
            .map(m -> new String(m.payload(), StandardCharsets.UTF_8))
            .toList());
    popped.messages().forEach(m -> assertEquals("ü", m.id()));
  }

  @Test
  void aResponseThatIsCutAnywhereIsMalformed() {
    var response = "{\"n\":1,\"messages\":[{\"id\":\"a long \\\"name\",\"data\":{\"a\":[1]}}]}";
    for (int length = 0; length < response.length(); length++) {
      var cut = response.substring(0, length).getBytes(StandardCharsets.UTF_8);
      assertThrows(JacksonException.class, () -> new PopResponse(cut, "q", ""));
    }
  }
}
