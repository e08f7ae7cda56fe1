package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.APIVersion;

/** Converts between user keys and the encoded keys that bound regions. */
record KeyFormat(boolean raw, APIVersion version) {
  /** The format of transactional keys, which is the same in every API version. */
  static final KeyFormat TXN = new KeyFormat(false, APIVersion.V1);

  /** Returns whether keys are stored with no encoding or timestamp, like raw keys before API V2. */
  private boolean isUnencoded() {
    return raw && version != APIVersion.V2;
  }

  /** Encodes a range bound. An empty bound stays empty. */
  byte[] encode(byte[] key) {
    return isUnencoded() ? key : KeyCodec.encodeBound(key);
  }

  ByteString decode(byte[] bound) {
    return ByteString.copyFrom(isUnencoded() ? bound : KeyCodec.decodeBound(bound));
  }

  ByteString withoutTimestamp(ByteString storedKey) {
    return isUnencoded()
        ? storedKey
        : ByteString.copyFrom(KeyCodec.truncateTimestamp(storedKey.toByteArray()));
  }
}
