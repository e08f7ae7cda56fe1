package io.rutile.backup.log;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.ZstdInputStream;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.backup.storage.StorageException;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.KVMeta;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * The bytes of one file of logs, which lies in an object among others: compressed, and encrypted if
 * the task has a key. Stateless.
 */
final class LogFrame {
  private static final String CODE = "KV:BackupStream:Corrupted";

  private LogFrame() {}

  static byte[] compress(byte[] plain) {
    return Zstd.compress(plain);
  }

  /**
   * Fetches a file and compares its checksums.
   *
   * @throws CorruptionException when the bytes are not what was written
   */
  static byte[] read(ObjectStorage storage, KVMeta meta, ApplyRequest keys) {
    byte[] stored = fetch(storage, meta);
    byte[] sealed = meta.getFileEncryptionInfo().getChecksum().toByteArray();
    if (sealed.length > 0 && !Arrays.equals(sealed, Sha256.of(stored))) {
      throw damaged(meta, "the checksum of its encrypted bytes");
    }
    byte[] opened = LogCipher.decrypt(stored, meta.getFileEncryptionInfo(), keys);
    byte[] plain = decompressed(opened, meta);
    if (meta.getLength() != 0 && plain.length != meta.getLength()) {
      throw damaged(meta, "its length");
    }
    byte[] sha256 = meta.getSha256().toByteArray();
    if (sha256.length > 0 && !Arrays.equals(sha256, Sha256.of(plain))) {
      throw damaged(meta, "sha256");
    }
    return plain;
  }

  private static byte[] fetch(ObjectStorage storage, KVMeta meta) {
    if (meta.getRangeLength() == 0) {
      return storage.read(meta.getName());
    }
    try (InputStream in = storage.read(meta.getName(), meta.getRangeOffset())) {
      byte[] part = in.readNBytes(Math.toIntExact(meta.getRangeLength()));
      if (part.length != meta.getRangeLength()) {
        throw damaged(meta, "the length of its object");
      }
      return part;
    } catch (IOException e) {
      throw StorageException.broken(meta.getName(), e);
    }
  }

  private static byte[] decompressed(byte[] stored, KVMeta meta) {
    if (meta.getCompressionType() == CompressionType.UNKNOWN) {
      return stored;
    }
    if (meta.getCompressionType() != CompressionType.ZSTD) {
      throw StorageException.refused(
          "logs are compressed by ZSTD, not by " + meta.getCompressionType());
    }
    try (InputStream in = new ZstdInputStream(new ByteArrayInputStream(stored))) {
      return in.readAllBytes();
    } catch (IOException | ZstdException e) {
      String hint = meta.hasFileEncryptionInfo() ? "; is it encrypted with another key?" : "";
      throw new CorruptionException(CODE, meta.getName() + " cannot be decompressed" + hint, e);
    }
  }

  private static CorruptionException damaged(KVMeta meta, String what) {
    return new CorruptionException(
        CODE, meta.getName() + " is damaged: " + what + " is not the one that was written");
  }
}
