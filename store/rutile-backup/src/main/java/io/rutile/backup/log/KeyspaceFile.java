package io.rutile.backup.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.storage.Sha256;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.keyspacepb.GetAllKeyspacesResponse;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Encodes PD's keyspace metadata for backups and logs, which need it because keys carry only a
 * keyspace's ID. The file is a SHA-256 digest followed by a {@code GetAllKeyspacesResponse}.
 * Stateless.
 */
public final class KeyspaceFile {
  private static final int DIGEST_BYTES = 32;

  private KeyspaceFile() {}

  public static byte[] encode(List<KeyspaceMeta> keyspaces) {
    byte[] table =
        GetAllKeyspacesResponse.newBuilder().addAllKeyspaces(keyspaces).build().toByteArray();
    return Bytes.concat(Sha256.of(table), table);
  }

  /** Returns the keyspaces, or empty if the file is corrupt. */
  public static Optional<List<KeyspaceMeta>> decode(byte[] file) {
    byte[] table = Arrays.copyOfRange(file, Math.min(DIGEST_BYTES, file.length), file.length);
    try {
      return Bytes.startsWith(file, Sha256.of(table))
          ? Optional.of(GetAllKeyspacesResponse.parseFrom(table).getKeyspacesList())
          : Optional.empty();
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }
}
