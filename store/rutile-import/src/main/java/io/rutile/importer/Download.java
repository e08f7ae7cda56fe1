package io.rutile.importer;

import io.rutile.backup.storage.FileCipher;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstReader;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import javax.crypto.CipherInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Downloads one backup SST and rewrites it for one region. A file that needs no changes is kept as
 * is. Used once, by one thread, which it blocks.
 */
final class Download {
  private static final int BUFFER_BYTES = 256 * 1024;

  private final KvEngine engine;
  private final ImportFolder folder;
  private final ObjectStorage storage;
  private final DownloadRequest request;
  private final SSTMeta meta;
  private final LongConsumer throttle;

  /**
   * @param throttle receives the size of each chunk, and blocks to enforce the store's rate limit
   */
  Download(
      KvEngine engine,
      ImportFolder folder,
      ObjectStorage storage,
      DownloadRequest request,
      LongConsumer throttle) {
    this.engine = engine;
    this.folder = folder;
    this.storage = storage;
    this.request = request;
    this.meta = request.getSst();
    this.throttle = throttle;
  }

  /** Returns the first and last key of the resulting file, or null if no entry is left. */
  @Nullable Range run() {
    KeyRewrite rewrite = new KeyRewrite(meta, request.getRewriteRule(), request.getRequestType());
    Path tempFile = folder.newTempFile();
    try {
      fetch(request.getName(), tempFile);
      Range fileRange;
      try (SstReader reader = engine.openSst(tempFile)) {
        reader.verifyChecksum();
        try (EngineIterator entries = reader.iterator()) {
          fileRange = rewrite.isIdentity() ? rangeIfContained(entries, rewrite) : null;
          if (fileRange == null) {
            return rewrite(entries, rewrite);
          }
        }
      }
      ImportFolder.sync(tempFile);
      folder.publish(tempFile, meta);
      return fileRange;
    } catch (EngineException e) {
      throw e.kind() == EngineException.Kind.CORRUPTION ? ImportException.corrupt(e) : e;
    } finally {
      ImportFolder.delete(tempFile);
    }
  }

  private void fetch(String name, Path target) {
    long size = storage.size(name);
    if (meta.getLength() != 0 && size != meta.getLength()) {
      throw ImportException.fileCorrupted(
          "the size of " + name + " is " + size + ", not " + meta.getLength());
    }
    long received = 0;
    try (InputStream in = decrypted(storage.read(name, 0));
        OutputStream out = engine.files().write(target)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        out.write(buffer, 0, read);
        received += read;
        throttle.accept(read);
      }
      if (received != size) { // A short read means a broken connection, not a corrupt file.
        throw new EOFException("received " + received + " of " + size + " bytes");
      }
    } catch (IOException e) {
      throw ImportException.io("failed to download " + name + ": " + e, e);
    }
  }

  private InputStream decrypted(InputStream in) {
    return FileCipher.of(request.getCipherInfo(), meta.getCipherIv().toByteArray())
        .<InputStream>map(cipher -> new CipherInputStream(in, cipher))
        .orElse(in);
  }

  /** Returns the range of the file's entries, or null unless all are in the requested range. */
  private static @Nullable Range rangeIfContained(EngineIterator entries, KeyRewrite rewrite) {
    if (!entries.seekToFirst()) {
      return null;
    }
    byte[] first = KeyCodec.originKey(entries.key());
    entries.seekToLast();
    byte[] last = KeyCodec.originKey(entries.key());
    boolean inside = Bytes.compare(first, rewrite.start()) >= 0 && !rewrite.isPastEnd(last);
    return inside ? range(first, last) : null;
  }

  private @Nullable Range rewrite(EngineIterator entries, KeyRewrite rewrite) {
    byte[] first = null;
    byte[] last = null;
    try (FileBuilder file = new FileBuilder(engine, folder, meta)) {
      for (boolean valid = entries.seek(KeyCodec.dataKey(rewrite.start()));
          valid;
          valid = entries.next()) {
        byte[] key = KeyCodec.originKey(entries.key());
        if (rewrite.isPastEnd(key)) {
          break;
        }
        byte[] newKey = rewrite.key(key);
        if (newKey != null) {
          file.put(KeyCodec.dataKey(newKey), rewrite.value(entries.value()));
          first = first == null ? newKey : first;
          last = newKey;
        }
      }
      file.finish();
    }
    return first == null || last == null ? null : range(first, last);
  }

  private static Range range(byte[] first, byte[] last) {
    return Range.newBuilder()
        .setStart(com.google.protobuf.ByteString.copyFrom(first))
        .setEnd(com.google.protobuf.ByteString.copyFrom(last))
        .build();
  }
}
