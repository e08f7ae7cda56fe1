package io.rutile.rpc.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GzipResponsesTest {
  private static final HttpResponse LONG_RESPONSE =
      HttpResponse.text(200, "metric 1\n".repeat(1000));

  @ParameterizedTest
  @ValueSource(strings = {"gzip", "GZIP", "deflate, gzip, br", "gzip; q=0.5", "*", "gzip, *;q=0"})
  void aClientThatAcceptsGzipGetsIt(String acceptEncoding) throws IOException {
    HttpResponse sent =
        GzipResponses.encode(request(Map.of("accept-encoding", acceptEncoding)), LONG_RESPONSE);

    assertThat(sent.headers())
        .containsEntry("content-encoding", "gzip")
        .containsAllEntriesOf(LONG_RESPONSE.headers());
    try (GZIPInputStream body = new GZIPInputStream(new ByteArrayInputStream(sent.body()))) {
      assertThat(body.readAllBytes()).isEqualTo(LONG_RESPONSE.body());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "identity", "br, zstd", "gzip;q=0", "*, gzip; q=0.000", "*;q=0"})
  void otherClientsGetAnUncompressedResponse(String acceptEncoding) {
    assertThat(
            GzipResponses.encode(request(Map.of("accept-encoding", acceptEncoding)), LONG_RESPONSE))
        .isSameAs(LONG_RESPONSE);
  }

  @Test
  void doesNotCompressWithoutAcceptEncoding() {
    assertThat(GzipResponses.encode(request(Map.of()), LONG_RESPONSE)).isSameAs(LONG_RESPONSE);
  }

  @Test
  void doesNotCompressAShortResponse() {
    HttpResponse shortResponse = HttpResponse.text(200, "ok");

    assertThat(GzipResponses.encode(request(Map.of("accept-encoding", "gzip")), shortResponse))
        .isSameAs(shortResponse);
  }

  private static HttpRequest request(Map<String, String> headers) {
    return new HttpRequest("GET", "/metrics", Map.of(), Map.of(), headers, new byte[0]);
  }
}
