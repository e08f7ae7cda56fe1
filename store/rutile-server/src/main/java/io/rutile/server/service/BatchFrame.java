package io.rutile.server.service;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.rpc.server.DecodedSize;
import io.rutile.rpc.server.OversizedBatches;
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.raw.RawPoint;
import io.rutile.txn.raw.RawPut;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A BatchCommandsRequest (a frame), decoded for serving. Its requests are called items.
 *
 * <p>Serving a raw get or put costs less than allocating its protobuf objects: request, context,
 * epoch and peer. So raw gets and puts are decoded straight from the wire. A client's requests to
 * one region have identical context bytes, which are parsed only once for consecutive requests.
 *
 * <p>Decoding follows protobuf's rules: unknown fields are skipped, repeated contexts are merged,
 * and the last key wins. Immutable once decoded.
 */
final class BatchFrame {
  private static final int REQUESTS_TAG =
      lengthDelimited(BatchCommandsRequest.REQUESTS_FIELD_NUMBER);
  private static final int PACKED_IDS_TAG =
      lengthDelimited(BatchCommandsRequest.REQUEST_IDS_FIELD_NUMBER);
  private static final int ID_TAG =
      BatchCommandsRequest.REQUEST_IDS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int RAW_GET_TAG = lengthDelimited(Request.RAWGET_FIELD_NUMBER);
  private static final int CONTEXT_TAG = lengthDelimited(RawGetRequest.CONTEXT_FIELD_NUMBER);
  private static final int KEY_TAG = lengthDelimited(RawGetRequest.KEY_FIELD_NUMBER);
  private static final int CF_TAG = lengthDelimited(RawGetRequest.CF_FIELD_NUMBER);
  private static final int RAW_PUT_TAG = lengthDelimited(Request.RAWPUT_FIELD_NUMBER);
  private static final int PUT_CONTEXT_TAG = lengthDelimited(RawPutRequest.CONTEXT_FIELD_NUMBER);
  private static final int PUT_KEY_TAG = lengthDelimited(RawPutRequest.KEY_FIELD_NUMBER);
  private static final int PUT_VALUE_TAG = lengthDelimited(RawPutRequest.VALUE_FIELD_NUMBER);
  private static final int PUT_CF_TAG = lengthDelimited(RawPutRequest.CF_FIELD_NUMBER);
  private static final int PUT_TTL_TAG = varint(RawPutRequest.TTL_FIELD_NUMBER);
  private static final int PUT_FOR_CAS_TAG = varint(RawPutRequest.FOR_CAS_FIELD_NUMBER);
  private static final int SEND_TIME_TAG =
      varint(BatchCommandsRequest.CLIENT_SEND_TIME_NS_FIELD_NUMBER);
  private static final int INITIAL_CAPACITY = 4;

  private static final Descriptor ITEM = Request.getDescriptor();
  private static final byte[] NO_BYTES = {};

  /**
   * Clients send about a hundred items per batch. The count is capped because every item needs a
   * response, even if it is rejected.
   */
  private static final int MAX_ITEMS = 1 << 17;

  /**
   * From this frame size on, items are sized exactly, since the errors of rough estimates would add
   * up and cause needless rejections.
   */
  private static final int EXACT_SIZING_MIN_BYTES = 256 << 10;

  /**
   * An item that was not decoded, because the frame would have taken too much memory.
   *
   * @param excessiveBytes the memory that it needs if it is too large by itself, otherwise 0
   */
  record Skipped(Request.CmdCase command, long excessiveBytes) {}

  private final byte[] encoded;
  private final List<@Nullable RawPoint> points = new ArrayList<>(INITIAL_CAPACITY);
  private final List<Request> requests = new ArrayList<>();
  private long[] ids = new long[INITIAL_CAPACITY];
  private int idCount;
  private final Map<Integer, Skipped> skipped = new HashMap<>();
  private final long limitBytes;
  private long decodedBytes;

  /** The position in {@link #encoded} of the last context read, and its parsed value. */
  private int contextFrom;

  private int contextTo;
  private Context context = Context.getDefaultInstance();

  private BatchFrame(byte[] encoded, long limitBytes) {
    this.limitBytes = limitBytes;
    this.encoded = encoded;
  }

  /**
   * Decodes a message, taking ownership of the array.
   *
   * @param limitBytes the memory that the items may take; those that do not fit are skipped
   * @throws InvalidProtocolBufferException if it is not a BatchCommandsRequest
   */
  static BatchFrame decode(byte[] encoded, long limitBytes) throws IOException {
    BatchFrame frame = new BatchFrame(encoded, limitBytes);
    frame.read(CodedInputStream.newInstance(encoded));
    return frame;
  }

  byte[] encoded() {
    return encoded;
  }

  /** The {@link DecodedSize} of the items that were not skipped. */
  long decodedBytes() {
    return decodedBytes;
  }

  /**
   * Returns null unless the item was skipped. A skipped item is neither a {@link #point} nor in
   * {@link #otherRequests}.
   */
  @Nullable Skipped skipped(int index) {
    return skipped.isEmpty() ? null : skipped.get(index);
  }

  int skippedCount() {
    return skipped.size();
  }

  /** The number of items that have an ID, and so can be answered. */
  int count() {
    return Math.min(points.size(), idCount);
  }

  long id(int index) {
    return ids[index];
  }

  /**
   * Returns the item if it is a raw get, or a raw put without {@code for_cas}. Otherwise returns
   * null, and the item is the next one in {@link #otherRequests}.
   */
  @Nullable RawPoint point(int index) {
    return points.get(index);
  }

  /** The items that are not {@link #point}s, in their order. */
  List<Request> otherRequests() {
    return requests;
  }

  private void read(CodedInputStream in) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == REQUESTS_TAG) {
        readItem(in, in.readRawVarint32());
      } else if (tag == PACKED_IDS_TAG) {
        int outer = in.pushLimit(in.readRawVarint32());
        while (in.getBytesUntilLimit() > 0) {
          addId(in.readUInt64());
        }
        in.popLimit(outer);
      } else if (tag == ID_TAG) {
        addId(in.readUInt64());
      } else if (tag == SEND_TIME_TAG) {
        in.readUInt64();
      } else {
        skipUnknown(in, tag);
      }
    }
  }

  private static void checkCount(int items) throws IOException {
    if (items >= MAX_ITEMS) {
      throw new InvalidProtocolBufferException("a batch has more than " + MAX_ITEMS + " requests");
    }
  }

  private void addId(long id) throws IOException {
    if (idCount == ids.length) {
      checkCount(idCount);
      ids = Arrays.copyOf(ids, 2 * idCount);
    }
    ids[idCount++] = id;
  }

  private void readItem(CodedInputStream in, int length) throws IOException {
    int outer = in.pushLimit(length);
    int from = in.getTotalBytesRead();
    int tag = length > 0 ? in.readTag() : 0;
    checkCount(points.size());
    boolean stub = tag == OversizedBatches.STUB_TAG;
    if (stub) {
      OversizedBatches.Stub discarded = OversizedBatches.Stub.read(in);
      skip(discarded.command(), discarded.excessiveBytes());
    }
    if (stub || !reserve(tag, from, length)) {
      points.add(null);
      in.skipRawBytes(in.getBytesUntilLimit());
      in.popLimit(outer);
      return;
    }
    if ((tag == RAW_GET_TAG || tag == RAW_PUT_TAG)
        && in.readRawVarint32() == in.getBytesUntilLimit()) {
      RawPoint point = tag == RAW_GET_TAG ? readRawGet(in) : readRawPut(in);
      if (point != null) {
        points.add(point);
        in.popLimit(outer);
        return;
      }
    }
    points.add(null);
    requests.add(Request.parser().parseFrom(encoded, from, length));
    in.skipRawBytes(from + length - in.getTotalBytesRead());
    in.popLimit(outer);
  }

  /** Charges the next item against the limit, or records it as skipped. */
  private boolean reserve(int tag, int from, int length) {
    long bytes =
        encoded.length < EXACT_SIZING_MIN_BYTES
            ? DecodedSize.of(ITEM, encoded, from, length)
            : DecodedSize.scan(ITEM, encoded, from, length);
    if (decodedBytes + bytes <= limitBytes) {
      decodedBytes += bytes;
      return true;
    }
    skip(WireFormat.getTagFieldNumber(tag), bytes > limitBytes ? bytes : 0);
    return false;
  }

  private void skip(int field, long excessiveBytes) {
    Request.CmdCase command = Request.CmdCase.forNumber(field);
    skipped.put(
        points.size(),
        new Skipped(command == null ? Request.CmdCase.CMD_NOT_SET : command, excessiveBytes));
  }

  /** Reads a RawGetRequest that ends at the limit. */
  private RawGet readRawGet(CodedInputStream in) throws IOException {
    Context parsed = null;
    byte[] key = NO_BYTES;
    String cf = "";
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == KEY_TAG) {
        key = in.readByteArray();
      } else if (tag == CONTEXT_TAG) {
        parsed = merged(parsed, readContext(in, in.readRawVarint32()));
      } else if (tag == CF_TAG) {
        cf = in.readStringRequireUtf8();
      } else {
        skipUnknown(in, tag);
      }
    }
    return new RawGet(parsed == null ? Context.getDefaultInstance() : parsed, key, cf);
  }

  /** Reads a RawPutRequest that ends at the limit; null if it has {@code for_cas}. */
  private @Nullable RawPut readRawPut(CodedInputStream in) throws IOException {
    Context parsed = null;
    byte[] key = NO_BYTES;
    byte[] value = NO_BYTES;
    String cf = "";
    long ttl = 0;
    boolean forCas = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == PUT_KEY_TAG) {
        key = in.readByteArray();
      } else if (tag == PUT_VALUE_TAG) {
        value = in.readByteArray();
      } else if (tag == PUT_CONTEXT_TAG) {
        parsed = merged(parsed, readContext(in, in.readRawVarint32()));
      } else if (tag == PUT_CF_TAG) {
        cf = in.readStringRequireUtf8();
      } else if (tag == PUT_TTL_TAG) {
        ttl = in.readUInt64();
      } else if (tag == PUT_FOR_CAS_TAG) {
        forCas = in.readBool();
      } else {
        skipUnknown(in, tag);
      }
    }
    return forCas
        ? null
        : new RawPut(parsed == null ? Context.getDefaultInstance() : parsed, key, value, cf, ttl);
  }

  private static Context merged(@Nullable Context earlier, Context later) {
    return earlier == null ? later : earlier.toBuilder().mergeFrom(later).build();
  }

  private Context readContext(CodedInputStream in, int length) throws IOException {
    int from = in.getTotalBytesRead();
    in.skipRawBytes(length);
    int to = from + length;
    if (!Arrays.equals(encoded, from, to, encoded, contextFrom, contextTo)) {
      context = Context.parser().parseFrom(encoded, from, length);
      contextFrom = from;
      contextTo = to;
    }
    return context;
  }

  /**
   * Skips an unknown field. A varint is read the way generated messages read it, so that both
   * reject the same overlong ones.
   */
  private static void skipUnknown(CodedInputStream in, int tag) throws IOException {
    if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
      in.readUInt64();
    } else if (!in.skipField(tag)) {
      throw new InvalidProtocolBufferException("unmatched protobuf end-group tag");
    }
  }

  private static int lengthDelimited(int field) {
    return field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  private static int varint(int field) {
    return field << 3 | WireFormat.WIRETYPE_VARINT;
  }
}
