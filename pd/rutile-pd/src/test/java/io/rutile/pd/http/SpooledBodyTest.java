package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.Seeds;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpooledBodyTest {
  private static final List<Long> LARGE = new SplittableRandom(1).longs(20_000).boxed().toList();

  @TempDir Path root;
  private SpooledBody.Disk disk = new SpooledBody.Disk(this::directory, 1, new AtomicLong());

  @Seeds(10)
  void aSpooledBodyNoLongerNeedsItsSource(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    List<Long> source = new ArrayList<>(LARGE.subList(0, random.nextInt(LARGE.size())));
    byte[] expected = HttpResponse.json(source).body();
    HttpResponse response = spool(source);
    source.clear();
    assertThat(root).isEmptyDirectory();
    assertThat(read(response)).isEqualTo(expected);
    assertThat(disk.usedBytes()).hasValue(0);
  }

  @Test
  void diskLimitRejectsLargeBodiesUntilAClientDisconnects() throws IOException {
    HttpResponse unread = spool(LARGE);
    assertOnlyLargeBodiesAreRejected("too many large responses");

    OutputStream closedStream = OutputStream.nullOutputStream();
    closedStream.close();
    assertThatIOException().isThrownBy(() -> unread.writer().writeTo(closedStream));
    assertThat(disk.usedBytes()).hasValue(0);
  }

  @Test
  void anUnusableDiskRejectsOnlyLargeBodies() throws IOException {
    disk = new SpooledBody.Disk(() -> root.resolve("missing"), 1, new AtomicLong());
    assertOnlyLargeBodiesAreRejected("temporary directory");
    assertThat(disk.usedBytes()).hasValue(0);
  }

  private void assertOnlyLargeBodiesAreRejected(String message) throws IOException {
    assertThatThrownBy(() -> spool(LARGE))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(HttpException.class, e -> assertThat(e.status()).isEqualTo(503));
    assertThat(spool(List.of(1L)).body()).isEqualTo(HttpResponse.json(List.of(1L)).body());
  }

  private HttpResponse spool(List<Long> source) {
    return SpooledBody.of(HttpResponse.streamedJson(json -> json.writePOJO(source)), disk);
  }

  private static byte[] read(HttpResponse response) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    if (response.writer() == null) {
      return response.body();
    }
    response.writer().writeTo(out);
    return out.toByteArray();
  }

  private Path directory() {
    try {
      return Files.createTempDirectory(root, "spool");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
