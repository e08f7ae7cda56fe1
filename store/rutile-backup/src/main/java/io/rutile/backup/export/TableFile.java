package io.rutile.backup.export;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.FileCipher;
import io.rutile.backup.storage.Sha256;
import io.rutile.base.clock.Randoms;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.SstWriter;
import io.rutile.proto.backup.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import javax.crypto.Cipher;
import org.jspecify.annotations.Nullable;

/**
 * One SST file of a backup, built on the store's local disk. Keys are counted as in BR's table
 * checksum, so that the sums over all files match it. Owned by one thread.
 */
final class TableFile implements AutoCloseable {
  private static final int BUFFER_BYTES = 128 << 10;

  private final BackupTask task;
  private final Cf cf;
  private final DataFiles files;
  private final Path path;
  private final SstWriter writer;
  private final RowChecksum checksum = new RowChecksum();
  private long size;

  TableFile(BackupTask task, Cf cf) {
    this.task = task;
    this.cf = cf;
    this.files = task.engine().files();
    this.path = task.newTempFile();
    this.writer = task.engine().newSstWriter(cf, path, task.compression());
  }

  void put(byte[] key, byte[] value) {
    writer.put(KeyCodec.dataKey(key), value);
  }

  void count(Row row) {
    checksum.add(row);
  }

  long bytes() {
    return checksum.bytes();
  }

  /** Completes the file and frees its writer's memory. */
  void finish() {
    size = writer.finish();
    writer.close();
  }

  /** Uploads the finished file under {@code name}, with the CF and the extension appended. */
  File save(String name) throws IOException {
    byte[] iv = new byte[FileCipher.IV_BYTES];
    Randoms.secure().nextBytes(iv);
    Cipher cipher = FileCipher.of(task.request().getCipherInfo(), iv).orElse(null);
    // The store's encryption at rest does not apply to backup objects.
    boolean uploadInPlace = cipher == null && files == DataFiles.PLAIN;
    Path uploadPath = uploadInPlace ? path : task.newTempFile();
    try {
      byte[] sha256 = digest(cipher, uploadInPlace ? null : uploadPath);
      String object = name + "_" + cf.wireName() + ".sst";
      task.storage().write(object, uploadPath);
      return checksum
          .toFileBuilder()
          .setName(object)
          .setSha256(ByteString.copyFrom(sha256))
          .setCf(cf.wireName())
          .setSize(size)
          .setCipherIv(ByteString.copyFrom(iv))
          .setStartVersion(task.request().getStartVersion())
          .setEndVersion(task.request().getEndVersion())
          .build();
    } finally {
      Files.deleteIfExists(uploadPath);
    }
  }

  /**
   * Computes the SHA-256 of the bytes to upload, under the request's rate limit, and writes them to
   * {@code copy} unless it is null.
   */
  private byte[] digest(@Nullable Cipher cipher, @Nullable Path copy) throws IOException {
    MessageDigest digest = Sha256.digest();
    try (InputStream in = files.read(path);
        OutputStream out =
            copy == null ? OutputStream.nullOutputStream() : Files.newOutputStream(copy)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        task.limiter().acquire(read);
        if (cipher == null) {
          digest.update(buffer, 0, read);
          out.write(buffer, 0, read);
        } else {
          byte[] encrypted = cipher.update(buffer, 0, read);
          digest.update(encrypted);
          out.write(encrypted);
        }
      }
    }
    return digest.digest();
  }

  @Override
  public void close() {
    writer.close();
    try {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      // Leftover files are deleted at the next startup.
    }
  }
}
