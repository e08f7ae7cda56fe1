package io.rutile.cli.tikvctl;

import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.store.region.DataKeys;
import java.util.Arrays;

/** What operators give for keys: those of the engine, with the byte 'z' in front. */
final class EngineKeys {
  private EngineKeys() {}

  /** A user's key as regions are bounded by it. */
  static byte[] encode(byte[] userKey) {
    return KeyCodec.encode(userKey);
  }

  /** The user's key of an engine's key, with or without 'z' and a timestamp. */
  static byte[] decode(byte[] key) {
    // A user's key may start with 'z' too, but the strict encoding tells the forms apart.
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

  /**
   * @param what the option, for the message
   */
  static byte[] required(String what, String text) {
    byte[] key = KeyText.unescape(text);
    if (key.length == 0 || key[0] != DataKeys.PREFIX) {
      throw new TikvCtlException(what + " must start with the data key prefix \"z\"");
    }
    return key;
  }

  static Cf family(String name) {
    return Cf.ofWireName(name)
        .orElseThrow(() -> new TikvCtlException("unknown column family " + name));
  }
}
