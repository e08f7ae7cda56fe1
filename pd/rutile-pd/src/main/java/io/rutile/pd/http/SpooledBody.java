package io.rutile.pd.http;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rutile.base.file.TempDirectory;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.rpc.http.HttpException;
import io.rutile.rpc.http.HttpResponse;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Generates a streamed body before its handler returns, so that a slow client keeps no old version
 * of the rules or regions alive. A long body is compressed, and moves to an unlinked temporary file
 * when it outgrows a small buffer. Sending the response releases the file, so a handler must return
 * the response that it has spooled.
 *
 * <p>Owned by: the handler's thread.
 */
final class SpooledBody extends OutputStream {
  private static final int BUFFER_BYTES = 64 << 10;

  private static final Disk DISK =
      new Disk(
          () -> TempDirectory.create("rutile-http"), Share.PD_METADATA.bytes(), new AtomicLong());

  /**
   * The disk space for spooled bodies.
   *
   * @param directories a supplier of empty private directories
   * @param limitBytes the limit on the total size of all files; a single body may exceed it if no
   *     other body has a file
   */
  record Disk(Supplier<Path> directories, long limitBytes, AtomicLong usedBytes) {}

  private final Disk disk;
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
  private @Nullable FileChannel file;
  private long fileBytes;

  /** The error from a failed write, kept because the JSON generator wraps it in another one. */
  private @Nullable HttpException failure;

  private SpooledBody(Disk disk) {
    this.disk = disk;
  }

  /**
   * Spools a streamed response.
   *
   * @throws HttpException with status 503 if the body needs a temporary file, and the limit is
   *     reached or the file cannot be written
   */
  static HttpResponse of(HttpResponse streamed) {
    return of(streamed, DISK);
  }

  static HttpResponse of(HttpResponse streamed, Disk disk) {
    SpooledBody body = new SpooledBody(disk);
    Compressor compressor = new Compressor(body);
    try {
      Objects.requireNonNull(streamed.writer()).writeTo(compressor);
      if (compressor.compressed == null) {
        return new HttpResponse(
            streamed.status(), streamed.headers(), compressor.plain.toByteArray());
      }
      compressor.compressed.finish();
      if (body.file != null) {
        body.spill();
      }
    } catch (IOException e) {
      body.release();
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      body.release();
      throw Objects.requireNonNullElse(body.failure, e);
    } finally {
      compressor.release();
    }
    return HttpResponse.streamed(streamed.status(), streamed.headers(), body::sendTo);
  }

  @Override
  public void write(int b) {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    buffer.write(bytes, offset, length);
    if (buffer.size() > BUFFER_BYTES) {
      spill();
    }
  }

  private void spill() {
    fileBytes += buffer.size();
    long used = disk.usedBytes.addAndGet(buffer.size());
    if (used > disk.limitBytes && used > fileBytes) {
      throw fail("too many large responses are in flight; retry later");
    }
    try {
      if (file == null) {
        file = openUnlinked();
      }
      buffer.writeTo(Channels.newOutputStream(file));
      buffer.reset();
    } catch (IOException | TempDirectory.UnusableException e) {
      throw fail(
          "failed to write a large response to a temporary file: "
              + e.getMessage()
              + "; make sure that PD's temporary directory is writable and has free space");
    }
  }

  private FileChannel openUnlinked() throws IOException {
    Path directory = disk.directories.get();
    try {
      // On Unix, DELETE_ON_CLOSE unlinks the file as soon as it is open.
      return FileChannel.open(directory.resolve("body"), CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE);
    } finally {
      Files.deleteIfExists(directory);
    }
  }

  private HttpException fail(String message) {
    failure = new HttpException(503, message);
    return failure;
  }

  private void sendTo(OutputStream out) throws IOException {
    try (InputStream body =
        new InflaterInputStream(
            file == null
                ? new ByteArrayInputStream(buffer.toByteArray())
                : Channels.newInputStream(file.position(0)))) {
      body.transferTo(out);
    } finally {
      release();
    }
  }

  private void release() {
    disk.usedBytes.addAndGet(-fileBytes);
    fileBytes = 0;
    if (file != null) {
      try {
        file.close();
      } catch (IOException _) {
        // The file is unlinked, and its content is no longer needed.
      }
    }
  }

  /** Starts compressing once the body is too long to be buffered uncompressed. */
  private static final class Compressor extends OutputStream {
    private static final int MAX_PLAIN_BYTES = 16 << 10;

    private final OutputStream target;
    private final ByteArrayOutputStream plain = new ByteArrayOutputStream();
    private @Nullable Deflater deflater;
    private @Nullable DeflaterOutputStream compressed;

    Compressor(OutputStream target) {
      this.target = target;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (compressed == null && plain.size() + length > MAX_PLAIN_BYTES) {
        deflater = new Deflater(Deflater.BEST_SPEED);
        compressed = new DeflaterOutputStream(target, deflater);
        plain.writeTo(compressed);
      }
      (compressed == null ? plain : compressed).write(bytes, offset, length);
    }

    void release() {
      if (deflater != null) {
        deflater.end();
      }
    }
  }
}
