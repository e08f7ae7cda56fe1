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
import org.jspecify.annotations.Nullable;

/**
 * The file that holds a store's data keys, sealed by the master key. It is replaced atomically.
 * Owned by {@link FileKeys}.
 *
 * <p>Format 1 is for a master key from a file. Format 2 is for one from a KMS, and has the wrapped
 * master key before the sealed bytes, so that the two are always replaced together.
 */
final class KeyFile {
  private static final byte[] FORMAT_1 = "rutile-keys 1\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] FORMAT_2 = "rutile-keys 2\n".getBytes(StandardCharsets.US_ASCII);
  private static final int MAX_CIPHERTEXT_BYTES = 0xFFFF;

  private final Path file;

  KeyFile(Path file) {
    this.file = file;
  }

  /** A data key. */
  record Entry(long id, long createdMillis, byte[] secret) {}

  /** The contents of the file; {@code wrapped} is null in format 1. */
  record Sealed(@Nullable WrappedKey wrapped, byte[] bytes) {}

  /** Reads the file without decrypting it. Returns empty if it does not exist. */
  Optional<Sealed> readSealed() {
    try {
      return Directories.mayExist(file)
          ? Optional.of(parse(Files.readAllBytes(file)))
          : Optional.empty();
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + Causes.describe(e, file), e);
    }
  }

  private Sealed parse(byte[] bytes) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      byte[] format = in.readNBytes(FORMAT_1.length);
      if (Arrays.equals(format, FORMAT_1)) {
        return new Sealed(null, in.readAllBytes());
      }
      if (!Arrays.equals(format, FORMAT_2)) {
        throw corrupt();
      }
      String vendor = in.readUTF();
      byte[] ciphertext = new byte[in.readUnsignedShort()];
      in.readFully(ciphertext);
      return new Sealed(new WrappedKey(vendor, ciphertext, in.readUTF()), in.readAllBytes());
    } catch (IOException e) {
      throw corrupt();
    }
  }

  private EngineException corrupt() {
    return new EngineException(
        EngineException.Kind.CORRUPTION,
        file + ": the key file is corrupt or has an unknown format");
  }

  private static byte[] header(@Nullable WrappedKey wrapped) throws IOException {
    if (wrapped == null) {
      return FORMAT_1;
    }
    if (wrapped.ciphertext().length > MAX_CIPHERTEXT_BYTES) {
      throw new IOException("the master key from the KMS is too long to store");
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.write(FORMAT_2);
      out.writeUTF(wrapped.vendor());
      out.writeShort(wrapped.ciphertext().length);
      out.write(wrapped.ciphertext());
      out.writeUTF(wrapped.keyVersion());
    }
    return bytes.toByteArray();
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
      AtomicFile.replace(file, Bytes.concat(header(master.wrapped()), sealed));
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + Causes.describe(e, file), e);
    }
  }

  /** Syncs the directory entry, which a process killed during {@link #write} may not have done. */
  void sync() {
    try {
      Directories.force(Objects.requireNonNull(file.toRealPath().getParent()));
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + Causes.describe(e, file), e);
    }
  }

  /** Renames the file, so that a new one can take its place. Keys are never deleted. */
  Path moveAside(long nowMillis) {
    try {
      return Files.move(file, file.resolveSibling(file.getFileName() + "." + nowMillis + ".old"));
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO, "failed to rename " + file + ": " + Causes.describe(e, file), e);
    }
  }

  static List<Entry> decode(byte[] plaintext) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(plaintext))) {
      List<Entry> keys = new ArrayList<>();
      for (int remaining = in.readInt(); remaining > 0; remaining--) {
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
