package io.rutile.cli.tikvctl;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.store.region.DataKeys;
import java.util.Arrays;

/**
 * Converts the keys that users pass to tikv-ctl, most of which are engine keys with the prefix 'z'.
 */
final class EngineKeys {
  private EngineKeys() {}

  /** Encodes a user key in the format of region boundaries. */
  static byte[] encode(byte[] userKey) {
    return KeyCodec.encode(userKey);
  }

  /** Decodes an engine key to its user key. The 'z' prefix and the timestamp are optional. */
  static byte[] decode(byte[] key) {
    // A user key may also start with 'z', but the encoding is strict enough to disambiguate.
    boolean prefixed = key.length > 0 && key[0] == DataKeys.PREFIX;
    String reason = "";
    for (int suffix : new int[] {KeyCodec.TIMESTAMP_LENGTH, 0}) {
      for (int prefix = 0; prefix <= (prefixed ? 1 : 0); prefix++) {
        try {
          return KeyCodec.decode(Arrays.copyOfRange(key, prefix, key.length - suffix));
        } catch (RuntimeException e) {
          reason = String.valueOf(e.getMessage());
        }
      }
    }
    throw new TikvCtlException("invalid encoded key: " + reason);
  }

  /** Unescapes a key that must have the data prefix. An error names {@code optionName}. */
  static byte[] parseDataKey(String optionName, String text) {
    byte[] key = KeyText.unescape(text);
    if (key.length == 0 || key[0] != DataKeys.PREFIX) {
      throw new TikvCtlException(optionName + " must start with the data key prefix \"z\"");
    }
    return key;
  }

  static Cf parseCf(String name) {
    return Cf.ofWireName(name)
        .orElseThrow(() -> new TikvCtlException("unknown column family " + name));
  }
}
