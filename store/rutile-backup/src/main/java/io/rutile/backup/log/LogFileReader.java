package io.rutile.backup.log;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStream;
import com.google.protobuf.ByteString;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.backup.storage.StorageException;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.zstd.ZstdLibrary;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.KVMeta;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.util.function.Consumer;

/**
 * Reads one data file of a log backup. The file is a byte range of an object, and is compressed
 * and, if the task has a key, encrypted.
 *
 * <p>No event is delivered before the whole file has passed its checksums. To that end, a small
 * file is buffered in memory and a large file is fetched twice. Used once, by one thread.
 */
final class LogFileReader {
  private static final String CODE = "KV:BackupStream:Corrupted";
  private static final int BUFFER_BYTES = 8 << 20;

  private final ObjectStorage storage;
  private final KVMeta meta;
  private final ApplyRequest request;
  private final SealedKeys sealer;
  private byte[] head = {};

  /** Consumes the decoded bytes, and returns their count. */
  @FunctionalInterface
  private interface Pass {
    long run(InputStream plain) throws IOException;
  }

  /** The {@code request} carries the decryption keys. */
  LogFileReader(ObjectStorage storage, KVMeta meta, ApplyRequest request, SealedKeys sealer) {
    this.storage = storage;
    this.meta = meta;
    this.request = request;
    this.sealer = sealer;
  }

  static byte[] compress(byte[] plain) {
    ZstdLibrary.load();
    return Zstd.compress(plain);
  }

  /** Throws {@link CorruptionException} on a wrong length or checksum, or failed decompression. */
  void forEach(Consumer<LogEvent> visitor) {
    try {
      long length = read(this::keepHead);
      if (length == head.length) {
        LogEvent.forEach(new ByteArrayInputStream(head), visitor);
        return;
      }
      head = new byte[0];
      read(plain -> {
        LogEvent.forEach(new BufferedInputStream(plain), visitor);
        return length;
      });
    } catch (IOException e) {
      throw StorageException.readFailed(meta.getName(), e);
    }
  }

  private long keepHead(InputStream plain) throws IOException {
    head = plain.readNBytes(BUFFER_BYTES);
    return head.length + plain.transferTo(OutputStream.nullOutputStream());
  }

  private long read(Pass pass) throws IOException {
    try (DigestInputStream stored = new DigestInputStream(fetch(), Sha256.digest());
        DigestInputStream plain = new DigestInputStream(decode(stored), Sha256.digest())) {
      long length;
      try {
        length = pass.run(plain);
      } catch (ZstdIOException e) {
        checkStored(stored);
        String hint = meta.hasFileEncryptionInfo() ? "; is it encrypted with another key?" : "";
        throw new CorruptionException(CODE, meta.getName() + " cannot be decompressed" + hint, e);
      }
      checkStored(stored);
      if (meta.getLength() != 0 && length != meta.getLength()) {
        throw corrupt("its length");
      }
      check(meta.getSha256(), plain, "sha256");
      return length;
    }
  }

  private InputStream fetch() {
    return meta.getRangeLength() == 0
        ? storage.read(meta.getName(), 0)
        : storage.read(meta.getName(), meta.getRangeOffset(), meta.getRangeLength());
  }

  private InputStream decode(InputStream stored) throws IOException {
    InputStream decrypted =
        LogCipher.decrypt(stored, meta.getFileEncryptionInfo(), request, sealer);
    if (meta.getCompressionType() == CompressionType.UNKNOWN) {
      return decrypted;
    }
    if (meta.getCompressionType() != CompressionType.ZSTD) {
      throw StorageException.invalidRequest(
          "log files must be compressed with ZSTD, not " + meta.getCompressionType());
    }
    ZstdLibrary.load();
    return new ZstdInputStream(decrypted);
  }

  private void checkStored(DigestInputStream stored) throws IOException {
    stored.transferTo(OutputStream.nullOutputStream());
    check(
        meta.getFileEncryptionInfo().getChecksum(), stored, "the checksum of its encrypted bytes");
  }

  private void check(ByteString expected, DigestInputStream stream, String subject) {
    if (!expected.isEmpty()
        && !expected.equals(ByteString.copyFrom(stream.getMessageDigest().digest()))) {
      throw corrupt(subject);
    }
  }

  private CorruptionException corrupt(String subject) {
    return new CorruptionException(
        CODE, meta.getName() + " is corrupt: " + subject + " does not match");
  }
}
