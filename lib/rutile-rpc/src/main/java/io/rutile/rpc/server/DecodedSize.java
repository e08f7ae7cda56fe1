package io.rutile.rpc.server;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.tipb.DAGRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap needed to serve a request, from its encoding and without decoding it. The
 * encoded size alone is not enough: a ten-byte key takes twenty times that in objects.
 */
public final class DecodedSize {
  /** Smaller messages are assumed to consist of small fields, so typical requests need no scan. */
  static final int MIN_SCANNED_BYTES = 4 << 10;

  /**
   * The number of copies of the data: the message, the decoded values, and the write or response
   * built from them.
   */
  private static final int COPIES = 3;

  /** The object overhead of one key, value or nested message while the store processes it. */
  private static final int FIELD_BYTES = 160;

  /**
   * The maximum nesting depth to scan. Deeper messages, which occur only in coprocessor
   * expressions, are assumed to consist of small fields.
   */
  private static final int MAX_DEPTH = 32;

  private static final int SMALL_FIELD_EXPANSION = 16;

  /** The bytes field that holds an encoded query plan, which is scanned as a nested message. */
  private static final FieldDescriptor PLAN =
      Request.getDescriptor().findFieldByNumber(Request.DATA_FIELD_NUMBER);

  private long bytes;

  private DecodedSize() {}

  /** The estimate for a message of that type. */
  public static long of(Descriptor type, byte[] encoded, int from, int length) {
    return length < MIN_SCANNED_BYTES ? ofSmall(length) : scan(type, encoded, from, length);
  }

  static long ofSmall(int length) {
    return FIELD_BYTES + (long) SMALL_FIELD_EXPANSION * length;
  }

  /** Estimates from a message's fields. A malformed message counts up to its first error. */
  public static long scan(Descriptor type, byte[] encoded, int from, int length) {
    DecodedSize size = new DecodedSize();
    size.add(type, encoded, from, length, 0);
    return FIELD_BYTES + (long) COPIES * length + size.bytes;
  }

  private void add(Descriptor type, byte[] encoded, int from, int length, int depth) {
    if (depth == MAX_DEPTH) {
      bytes += (long) SMALL_FIELD_EXPANSION * length;
      return;
    }
    CodedInputStream in = CodedInputStream.newInstance(encoded, from, length);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
        int start = in.getTotalBytesRead();
        if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP) {
          // Assume the worst case: the rest of the message consists of empty fields.
          bytes += (long) FIELD_BYTES * (length - start) / 2;
          return;
        }
        if (WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
          // Read a varint as the decoder does, so that both reject the same overlong ones.
          if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
            in.readUInt64();
          } else {
            in.skipField(tag);
          }
          boolean retained = field == null || field.isRepeated();
          bytes += retained ? (long) SMALL_FIELD_EXPANSION * (in.getTotalBytesRead() - start) : 0;
          continue;
        }
        int size = in.readRawVarint32();
        in.skipRawBytes(size);
        bytes += FIELD_BYTES;
        Descriptor nested = nestedType(field);
        if (nested != null) {
          add(nested, encoded, from + in.getTotalBytesRead() - size, size, depth + 1);
        } else if (field != null && field.isPackable()) {
          bytes += (long) Long.BYTES * size;
        }
      }
    } catch (IOException e) {
      // The decoder stops at the same place, and reports it.
    }
  }

  private static @Nullable Descriptor nestedType(@Nullable FieldDescriptor field) {
    if (PLAN.equals(field)) {
      return DAGRequest.getDescriptor();
    }
    return field != null && field.getType() == FieldDescriptor.Type.MESSAGE
        ? field.getMessageType()
        : null;
  }
}
