package io.rutile.server.service;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.rutile.base.codec.BytesHash;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ResourceControlContext;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decodes request contexts, which cost more to parse than the rest of a short request.
 *
 * <p>A client sends the same context again and again, except for a few fields that the store never
 * reads: task, statement and trace IDs, and the resource penalty. Those are dropped, and the rest
 * of the encoding is the key to a small table. Lists of lock timestamps, which every query of a
 * transaction has, are left out of the key too, and are merged into a copy of the entry.
 *
 * <p>Thread-safe: entries are immutable, and a lost update costs only a miss.
 */
final class ContextCache {
  private static final int SLOTS = 512;

  private static final int MAX_BYTES = 384;

  private static final int RESOURCE_CONTROL_TAG =
      Context.RESOURCE_CONTROL_CONTEXT_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private static final long LOCK_LISTS =
      1L << Context.RESOLVED_LOCKS_FIELD_NUMBER | 1L << Context.COMMITTED_LOCKS_FIELD_NUMBER;

  private static final long DROPPED =
      1L << Context.TASK_ID_FIELD_NUMBER
          | 1L << Context.SOURCE_STMT_FIELD_NUMBER
          | 1L << Context.TRACE_ID_FIELD_NUMBER;

  private static final long DROPPED_OF_RESOURCE_CONTROL =
      1L << ResourceControlContext.PENALTY_FIELD_NUMBER;

  private record Entry(byte[] key, Context context) {}

  private final @Nullable Entry[] entries = new Entry[SLOTS];

  /** The context that is encoded in a range of the array, which may be {@link #reduced}. */
  Context decode(byte[] encoded, int from, int length) throws InvalidProtocolBufferException {
    Key key = length > MAX_BYTES ? null : Key.of(encoded, from, length);
    if (key == null) {
      return Context.parser().parseFrom(encoded, from, length);
    }
    int slot = (int) BytesHash.of(key.bytes, 0, key.size) & (SLOTS - 1);
    Entry known = entries[slot];
    if (known == null || !Arrays.equals(known.key, 0, known.key.length, key.bytes, 0, key.size)) {
      Context.Builder shared = reduce(Context.newBuilder().mergeFrom(encoded, from, length));
      known =
          new Entry(
              Arrays.copyOf(key.bytes, key.size),
              shared.clearResolvedLocks().clearCommittedLocks().build());
      entries[slot] = known;
    }
    return key.lists == null
        ? known.context
        : known.context.toBuilder().mergeFrom(key.lists.toByteArray()).build();
  }

  /** A context without the fields that the store never reads. */
  static Context reduced(Context context) {
    return reduce(context.toBuilder()).build();
  }

  private static Context.Builder reduce(Context.Builder context) {
    if (context.getResourceControlContext().hasPenalty()) {
      context.getResourceControlContextBuilder().clearPenalty();
    }
    return context.clearTaskId().clearSourceStmt().clearTraceId();
  }

  /** The encoded fields that are kept. Those of the resource control context end with a zero. */
  private static final class Key {
    private final byte[] encoded;
    private final byte[] bytes;
    private int position;
    private int size;
    private @Nullable ByteArrayOutputStream lists;

    private Key(byte[] encoded, int from, int length) {
      this.encoded = encoded;
      this.position = from;
      this.bytes = new byte[length];
    }

    /** Null for an encoding that is not cached, unusual or malformed. */
    static @Nullable Key of(byte[] encoded, int from, int length) {
      Key key = new Key(encoded, from, length);
      return key.copyFields(from + length, DROPPED) ? key : null;
    }

    private boolean copyFields(int end, long dropped) {
      while (position < end) {
        int start = position;
        long tag = varint(end);
        int tagBytes = position - start;
        long value = varint(end);
        long wireType = tag & 7;
        boolean delimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        if (position > end
            || tag >>> 3 == 0
            || tag >>> 3 >= Long.SIZE
            || (delimited ? value < 0 || value > end - position : wireType != 0)) {
          return false;
        }
        if (tag == RESOURCE_CONTROL_TAG && dropped == DROPPED) {
          copy(start, tagBytes);
          if (!copyFields(position + (int) value, DROPPED_OF_RESOURCE_CONTROL)) {
            return false;
          }
          size++;
        } else {
          position += delimited ? (int) value : 0;
          boolean wellTyped = delimited != (tag >>> 3 == Context.TASK_ID_FIELD_NUMBER);
          if (dropped == DROPPED && (LOCK_LISTS >>> (tag >>> 3) & 1) != 0) {
            lists = lists == null ? new ByteArrayOutputStream() : lists;
            lists.write(encoded, start, position - start);
          } else if ((dropped >>> (tag >>> 3) & 1) == 0 || !wellTyped) {
            copy(start, position - start);
          }
        }
      }
      return true;
    }

    private void copy(int from, int length) {
      System.arraycopy(encoded, from, bytes, size, length);
      size += length;
    }

    /** Leaves the position beyond {@code end} if the number is truncated or too long. */
    private long varint(int end) {
      long value = 0;
      for (int shift = 0; shift < Long.SIZE && position < end; shift += 7) {
        byte next = encoded[position++];
        value |= (next & 0x7FL) << shift;
        if (next >= 0) {
          return value;
        }
      }
      position = end + 1;
      return 0;
    }
  }
}
