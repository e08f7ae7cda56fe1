package io.rutile.cli.tikvctl;

import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.store.region.DataKeys;

/** What operators give for keys: those of the engine, with the byte 'z' in front. */
final class EngineKeys {
  private EngineKeys() {}

  /** A user's key as regions are bounded by it. */
  static byte[] encode(byte[] userKey) {
    return KeyCodec.encode(userKey);
  }

  /** The user's key of an engine's key, with or without 'z' and a timestamp. */
  static byte[] decode(byte[] key) {
    try {
      byte[] encoded = key.length > 0 && key[0] == DataKeys.PREFIX ? DataKeys.origin(key) : key;
      return KeyCodec.decode(encoded);
    } catch (RuntimeException e) {
      throw new TikvCtlException("invalid encoded key: " + e.getMessage());
    }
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
