package io.rutile.engine.crypt;

import java.util.Arrays;
import java.util.Optional;

/** The ciphers for data files: AES in CTR mode, which allows random access. */
public enum DataCipher {
  AES128_CTR("aes128-ctr", 16),
  AES192_CTR("aes192-ctr", 24),
  AES256_CTR("aes256-ctr", 32);

  private final String configName;
  private final int keyBytes;

  DataCipher(String configName, int keyBytes) {
    this.configName = configName;
    this.keyBytes = keyBytes;
  }

  int keyBytes() {
    return keyBytes;
  }

  /** The cipher of that name in TiKV's configuration. */
  public static Optional<DataCipher> fromName(String name) {
    return Arrays.stream(values()).filter(cipher -> cipher.configName.equals(name)).findFirst();
  }
}
