package io.rutile.engine.crypt;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.file.AtomicFile;
import io.rutile.base.file.Directories;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.EngineException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The keys of a store's data in one file, sealed by the master key. It is replaced as a whole, so
 * that a crash leaves the old one or the new one. Owned by {@link FileKeys}.
 */
final class KeyFile {
  private static final byte[] FORMAT = "rutile-keys 1\n".getBytes(StandardCharsets.US_ASCII);

  private final Path file;

  KeyFile(Path file) {
    this.file = file;
  }

  /** One key, and when it was made. */
  record Entry(long id, long createdMillis, byte[] secret) {}

  /** Empty when there is no such file. */
  Optional<byte[]> sealed() {
    try {
      if (!Files.exists(file)) {
        return Optional.empty();
      }
      byte[] bytes = Files.readAllBytes(file);
      if (bytes.length < FORMAT.length
          || !Arrays.equals(FORMAT, Arrays.copyOf(bytes, FORMAT.length))) {
        throw new EngineException(
            EngineException.Kind.CORRUPTION,
            file + ": the key file is corrupt or has an unknown format");
      }
      return Optional.of(Arrays.copyOfRange(bytes, FORMAT.length, bytes.length));
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + Causes.describe(e, file), e);
    }
  }

  void write(MasterKey master, List<Entry> keys) {
    try {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try (DataOutputStream out = new DataOutputStream(bytes)) {
        out.writeInt(keys.size());
        for (Entry key : keys) {
          out.writeLong(key.id());
          out.writeLong(key.createdMillis());
          out.writeInt(key.secret().length);
          out.write(key.secret());
        }
      }
      byte[] sealed = master.seal(bytes.toByteArray());
      AtomicFile.replace(file, Bytes.concat(FORMAT, sealed));
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + Causes.describe(e, file), e);
    }
  }

  /** Makes the file's name durable, which a process killed during {@link #write} has not done. */
  void sync() {
    try {
      Directories.force(Objects.requireNonNull(file.toRealPath().getParent()));
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + Causes.describe(e, file), e);
    }
  }

  /** Renames the file, so that a new one can take its place. Keys are never deleted. */
  Path setAside(long nowMillis) {
    try {
      return Files.move(file, file.resolveSibling(file.getFileName() + "." + nowMillis + ".old"));
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO, "failed to rename " + file + ": " + Causes.describe(e, file), e);
    }
  }

  static List<Entry> decode(byte[] opened) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(opened))) {
      List<Entry> keys = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        keys.add(new Entry(in.readLong(), in.readLong(), in.readNBytes(in.readInt())));
      }
      return keys;
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.CORRUPTION, "failed to decode the data keys", e);
    }
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
