package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.StorageException;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.proto.encryptionpb.EncryptedContent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The key of a log's files under a master key, in the form that TiKV and BR write and read. Of the
 * master keys that a request names, those in files of this machine can be used. Stateless.
 */
final class SealedKeys {
  private static final String METHOD = "method";
  private static final String NONCE = "iv";
  private static final String TAG = "aes_gcm_tag";
  private static final ByteString AES_GCM = ByteString.copyFromUtf8("aes256-gcm");

  private SealedKeys() {}

  /** Seals by the first master key that can be used. */
  static EncryptedContent seal(
      ByteString dataKey, List<io.rutile.proto.encryptionpb.MasterKey> named) {
    ByteString sealed = ByteString.copyFrom(usable(named).getFirst().seal(dataKey.toByteArray()));
    int tag = MasterKey.NONCE_BYTES + dataKey.size();
    return EncryptedContent.newBuilder()
        .putMetadata(METHOD, AES_GCM)
        .putMetadata(NONCE, sealed.substring(0, MasterKey.NONCE_BYTES))
        .putMetadata(TAG, sealed.substring(tag))
        .setContent(sealed.substring(MasterKey.NONCE_BYTES, tag))
        .build();
  }

  static ByteString open(
      List<EncryptedContent> copies, List<io.rutile.proto.encryptionpb.MasterKey> named) {
    for (MasterKey master : usable(named)) {
      for (EncryptedContent copy : copies) {
        ByteString sealed =
            copy.getMetadataOrDefault(NONCE, ByteString.EMPTY)
                .concat(copy.getContent())
                .concat(copy.getMetadataOrDefault(TAG, ByteString.EMPTY));
        Optional<byte[]> dataKey = master.open(sealed.toByteArray());
        if (dataKey.isPresent()) {
          return ByteString.copyFrom(dataKey.get());
        }
      }
    }
    throw StorageException.refused("the log is encrypted with a different master key");
  }

  /** At least one. */
  private static List<MasterKey> usable(List<io.rutile.proto.encryptionpb.MasterKey> named) {
    List<MasterKey> keys = new ArrayList<>();
    String reason = "none was given";
    for (io.rutile.proto.encryptionpb.MasterKey key : named) {
      if (!key.hasFile()) {
        reason = "only a master key file is supported, not a KMS";
        continue;
      }
      try {
        keys.add(MasterKey.read(Path.of(key.getFile().getPath())));
      } catch (EngineException e) {
        reason = String.valueOf(e.getMessage());
      }
    }
    if (keys.isEmpty()) {
      throw StorageException.refused("the log needs a master key: " + reason);
    }
    return keys;
  }
}
