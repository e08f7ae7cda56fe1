package io.rutile.engine.crypt;

import io.rutile.base.clock.Clock;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.engine.api.EngineException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Section {@code [security.encryption]}: encryption at rest. */
@Section("security.encryption")
public record EncryptionSettings(
    @Setting(
            key = "data-encryption-method",
            about =
                "Cipher for data, Raft log and snapshot files. Turning encryption on or off converts all files at the next start.",
            byDefault = PLAIN,
            oneOf = {PLAIN, "aes128-ctr", "aes192-ctr", "aes256-ctr"})
        String method,
    @Setting(
            key = "data-key-rotation-period",
            about = "How often a new data key is generated for new files.",
            byDefault = "7d",
            min = "1m")
        Duration rotation,
    @Section("master-key") MasterKeySettings masterKey,
    @Section("previous-master-key") MasterKeySettings previousMasterKey) {
  private static final String PLAIN = "plaintext";

  public EncryptionSettings {
    if (!method.equals(PLAIN) && !masterKey.isSet()) {
      throw new IllegalArgumentException(
          "data-encryption-method = \""
              + method
              + "\" needs a master key: set master-key.type to \"file\" or \"kms\"");
    }
  }

  public boolean isEnabled() {
    return !method.equals(PLAIN);
  }

  /**
   * Opens the data keys of the store in {@code directory}. Returns null if the store is unencrypted
   * and encryption is off.
   *
   * @param inUse the IDs of the keys that the store's files are encrypted with, each mapped to one
   *     such file
   * @throws EngineException if one of those keys cannot be obtained
   * @throws KmsException if the master key is in a KMS that is unavailable
   */
  public @Nullable FileKeys openKeys(
      Path directory, Map<Long, Path> inUse, Kms.Connector kms, Clock clock) {
    if (inUse.isEmpty() && !isEnabled()) {
      return null;
    }
    if (!inUse.isEmpty() && !FileKeys.hasKeyFile(directory)) {
      throw unreadable(inUse, FileKeys.fileIn(directory) + " is missing: restore it");
    }
    MasterKeySource master =
        masterKey
            .open(kms)
            .orElseThrow(() -> unreadable(inUse, "security.encryption.master-key is not set"));
    Optional<MasterKeySource> previous = previousMasterKey.open(kms);
    if (inUse.isEmpty()) {
      FileKeys.moveAsideIfUndecryptable(directory, master, previous, clock);
    }
    DataCipher cipher = DataCipher.fromName(method).orElse(DataCipher.AES256_CTR);
    FileKeys keys = FileKeys.open(directory, master, previous, cipher, rotation, clock);
    inUse.forEach(keys::requireKey);
    return keys;
  }

  private static EngineException unreadable(Map<Long, Path> inUse, String reason) {
    return new EngineException(
        EngineException.Kind.INVALID_ARGUMENT,
        inUse.values().iterator().next() + " is encrypted, but " + reason);
  }
}
