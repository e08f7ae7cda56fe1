package io.rutile.txn.record;

import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;

/**
 * Encodes and decodes write CF records: type and start_ts, then optional fields in a fixed order,
 * each prefixed by a one-byte tag. A decoder stops at the first unknown tag.
 */
public final class WriteCodec {
  private static final byte OVERLAPPED_ROLLBACK = 'R';
  private static final byte GC_FENCE = 'F';
  private static final byte TXN_SOURCE = 'S';

  private WriteCodec() {}

  static byte[] encode(Write write) {
    byte[] value = write.shortValue();
    ByteWriter out = new ByteWriter(48 + (value == null ? 0 : value.length));
    out.writeByte(write.type().code());
    out.writeVarint(write.startTs());
    if (value != null) {
      LockCodec.writeShortValue(value, out);
    }
    if (write.hasOverlappedRollback()) {
      out.writeByte(OVERLAPPED_ROLLBACK);
    }
    Long fence = write.gcFence();
    if (fence != null) {
      out.writeByte(GC_FENCE);
      out.writeLong(fence);
    }
    LockCodec.writeLastChange(write.lastChange(), out);
    if (write.txnSource() != 0) {
      out.writeByte(TXN_SOURCE);
      out.writeVarint(write.txnSource());
    }
    return out.toByteArray();
  }

  /**
   * Decodes a write CF record.
   *
   * @throws io.rutile.base.error.CorruptionException if it is malformed
   */
  public static Write decode(byte[] bytes) {
    return new WriteRef().parse(bytes).toWrite();
  }

  static void parse(byte[] bytes, WriteRef target) {
    ByteReader in = new ByteReader(bytes);
    WriteType type = WriteType.ofCode(in.readByte());
    if (type == null) {
      throw new CorruptionException(
          ErrorCodes.STORAGE_BAD_FORMAT_WRITE, "unknown write type " + bytes[0]);
    }
    target.reset();
    target.type = type;
    target.startTs = in.readVarint();
    boolean isKnownTag = true;
    while (isKnownTag && in.hasRemaining()) {
      isKnownTag = parseField(in.readByte(), in, target);
    }
  }

  private static boolean parseField(byte tag, ByteReader in, WriteRef target) {
    switch (tag) {
      case LockCodec.SHORT_VALUE -> {
        target.shortValueLength = in.readUnsignedByte();
        target.shortValueOffset = in.position();
        in.skip(target.shortValueLength);
      }
      case OVERLAPPED_ROLLBACK -> target.hasOverlappedRollback = true;
      case GC_FENCE -> {
        target.hasGcFence = true;
        target.gcFence = in.readLong();
      }
      case LockCodec.LAST_CHANGE -> {
        target.lastChangeTs = in.readLong();
        target.lastChangeVersions = in.readVarint();
      }
      case TXN_SOURCE -> target.txnSource = in.readVarint();
      default -> {
        return false;
      }
    }
    return true;
  }
}
