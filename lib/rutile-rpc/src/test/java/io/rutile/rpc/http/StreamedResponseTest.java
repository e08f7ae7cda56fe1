package io.rutile.rpc.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.rutile.rpc.server.OnePortServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StreamedResponseTest {
  private static final int LARGE_COUNT = 30_000;

  private final OnePortServer server =
      OnePortServer.builder()
          .routes(
              new Router(new BodyQuota(16 << 10))
                  .get("/list/{count}", request -> list(request, false))
                  .get("/failing/{count}", request -> list(request, true))
                  .post("/body", request -> HttpResponse.empty(200)))
          .start();

  @AfterEach
  void stop() {
    server.close();
  }

  private static HttpResponse list(HttpRequest request, boolean fails) {
    long count = request.longPathParameter("count");
    return HttpResponse.streamedJson(json -> {
      json.writeStartArray();
      for (int i = 0; i < count; i++) {
        json.writePOJO(Map.of("id", i));
      }
      if (fails) {
        throw new IllegalStateException("source failed");
      }
      json.writeEndArray();
    });
  }

  private static String expected(int count) {
    return IndentedJson.WRITER.writeValueAsString(
        IntStream.range(0, count).mapToObj(i -> Map.of("id", i)).toList());
  }

  private HttpURLConnection open(String path) throws IOException {
    return (HttpURLConnection)
        URI.create("http://127.0.0.1:" + server.port() + path).toURL().openConnection();
  }

  private static String text(InputStream in) throws IOException {
    try (in) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private String getWithHttp10(String path) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket
          .getOutputStream()
          .write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
      return text(socket.getInputStream());
    }
  }

  @Test
  void aStreamedBodyEqualsTheBufferedOne() throws IOException {
    HttpURLConnection small = open("/list/2");
    assertThat(small.getContentLength()).isEqualTo(expected(2).length());
    assertThat(text(small.getInputStream())).isEqualTo(expected(2));

    HttpURLConnection large = open("/list/" + LARGE_COUNT);
    assertThat(large.getHeaderField("transfer-encoding")).isEqualTo("chunked");
    assertThat(text(large.getInputStream())).isEqualTo(expected(LARGE_COUNT));

    HttpURLConnection compressed = open("/list/" + LARGE_COUNT);
    compressed.setRequestProperty("accept-encoding", "gzip");
    assertThat(text(new GZIPInputStream(compressed.getInputStream())))
        .isEqualTo(expected(LARGE_COUNT));

    assertThat(getWithHttp10("/list/" + LARGE_COUNT)).endsWith("\r\n\r\n" + expected(LARGE_COUNT));
  }

  @Test
  void failedStreamIsNotDeliveredAsCompleteBody() throws IOException {
    assertThat(open("/failing/2").getResponseCode()).isEqualTo(500);
    assertThatIOException()
        .isThrownBy(() -> text(open("/failing/" + LARGE_COUNT).getInputStream()));
    assertThatIOException().isThrownBy(() -> getWithHttp10("/failing/" + LARGE_COUNT));
  }

  @Test
  void rejectsABodyTooLargeToParse() throws IOException {
    assertThat(post(1024)).isEqualTo(200);
    assertThat(post(1025)).isEqualTo(413);
    assertThat(post(1024)).as("the quota was released").isEqualTo(200);
  }

  private int post(int bytes) throws IOException {
    HttpURLConnection connection = open("/body");
    connection.setDoOutput(true);
    connection.getOutputStream().write(new byte[bytes]);
    return connection.getResponseCode();
  }
}
