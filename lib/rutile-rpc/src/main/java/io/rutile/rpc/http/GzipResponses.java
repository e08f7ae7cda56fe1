package io.rutile.rpc.http;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/**
 * Compresses large responses on the handler's thread, for clients that accept gzip. Netty's
 * compressor is not used because it runs on the event loop, which also serves gRPC. It would block
 * the loop for every large response, and for a large fraction of a second on the first connection,
 * while it loads zstd. Stateless.
 */
final class GzipResponses {
  private static final int MIN_COMPRESSED_BYTES = 1024;

  /** An element of {@code Accept-Encoding}; a weight of zero refuses the coding. */
  private static final Pattern CODING =
      Pattern.compile(
          "\\s*(?:(?<gzip>gzip)|\\*)\\s*(?:(?<refused>;\\s*q=0(?:\\.0*)?\\s*)|;.*)?",
          Pattern.CASE_INSENSITIVE);

  private GzipResponses() {}

  static HttpResponse encode(HttpRequest request, HttpResponse response) {
    String accepted = request.header("accept-encoding");
    if (accepted == null || !acceptsGzip(accepted)) {
      return response;
    }
    HttpResponse.BodyWriter writer = response.writer();
    if (writer != null) {
      return HttpResponse.streamed(response.status(), response.headers(), gzip(writer))
          .withHeader("content-encoding", "gzip");
    }
    if (response.body().length < MIN_COMPRESSED_BYTES) {
      return response;
    }
    return new HttpResponse(response.status(), response.headers(), gzip(response.body()))
        .withHeader("content-encoding", "gzip");
  }

  private static boolean acceptsGzip(String accepted) {
    boolean acceptable = false;
    for (String element : accepted.split(",", -1)) {
      Matcher coding = CODING.matcher(element);
      if (coding.matches()) {
        acceptable = coding.group("refused") == null;
        if (coding.group("gzip") != null) {
          break;
        }
      }
    }
    return acceptable;
  }

  private static HttpResponse.BodyWriter gzip(HttpResponse.BodyWriter writer) {
    return out -> {
      try (GZIPOutputStream compressed = new GZIPOutputStream(out)) {
        writer.writeTo(compressed);
      }
    };
  }

  private static byte[] gzip(byte[] body) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
      out.write(body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return compressed.toByteArray();
  }
}
