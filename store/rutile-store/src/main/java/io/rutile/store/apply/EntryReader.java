package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.engine.api.Cf;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.CmdType;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.store.region.DataKeys;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decodes {@code raft_cmdpb.RaftCmdRequest} bytes in place. An admin request is parsed into a
 * message. Ordinary requests are visited one by one, with their keys decoded straight into engine
 * form, and only the epoch version and flags of their header are read. An unknown flag, request
 * type or field outside the header causes an {@link UnknownEntryException}. Reads are skipped,
 * since they change nothing. The owning worker reuses one reader for all entries.
 */
final class EntryReader {
  /** Receives the requests of an entry. Keys carry the data prefix. */
  interface Visitor {
    void put(Cf cf, byte[] dataKey, byte[] value);

    void delete(Cf cf, byte[] dataKey);

    void deleteRange(Cf cf, byte[] start, byte[] end, boolean notifyOnly);

    /** Receives an encoded {@code IngestSSTRequest}. */
    void ingest(ByteString request);
  }

  private static final int TYPE_FIELD = 1;
  private static final byte[] EMPTY_KEY = {DataKeys.PREFIX};

  private ByteString data = ByteString.EMPTY;
  private int[] requests = new int[32];
  private int requestCount;
  private int headerOffset;
  private int headerLength;
  private long version;
  private long flags;
  private @Nullable AdminRequest admin;

  /** Starts reading an entry, and locates its fields. */
  void reset(ByteString entryData) {
    data = entryData;
    requestCount = 0;
    headerOffset = 0;
    headerLength = 0;
    version = 0;
    flags = 0;
    admin = null;
    try {
      CodedInputStream in = data.newCodedInput();
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (tag >>> 3) {
          case 1 -> readHeader(in);
          case 2 -> addRequest(in);
          case 3 -> admin = AdminRequest.parseFrom(in.readBytes());
          default -> throw unknown("field", tag >>> 3);
        }
      }
    } catch (IOException e) {
      throw corrupt(e);
    }
  }

  private void readHeader(CodedInputStream in) throws IOException {
    headerLength = in.readRawVarint32();
    headerOffset = in.getTotalBytesRead();
    int limit = in.pushLimit(headerLength);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag >>> 3) {
        case RaftRequestHeader.REGION_EPOCH_FIELD_NUMBER -> readEpoch(in);
        case RaftRequestHeader.FLAGS_FIELD_NUMBER -> flags = in.readUInt64();
        default -> in.skipField(tag);
      }
    }
    in.popLimit(limit);
    if (!WriteFlags.areKnown(flags)) {
      throw unknown("flags", flags);
    }
  }

  private void readEpoch(CodedInputStream in) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag >>> 3 == RegionEpoch.VERSION_FIELD_NUMBER) {
        version = in.readUInt64();
      } else {
        in.skipField(tag);
      }
    }
    in.popLimit(limit);
  }

  /** The whole header, for admin requests. */
  RaftRequestHeader header() {
    try {
      return RaftRequestHeader.parseFrom(data.substring(headerOffset, headerOffset + headerLength));
    } catch (InvalidProtocolBufferException e) {
      throw corrupt(e);
    }
  }

  /** The version of the region's epoch for which the command was proposed. */
  long version() {
    return version;
  }

  /** See {@link WriteFlags}. */
  long flags() {
    return flags;
  }

  @Nullable AdminRequest admin() {
    return admin;
  }

  void visit(Visitor visitor) {
    try {
      CodedInputStream in = data.newCodedInput();
      for (int i = 0; i < requestCount; i++) {
        in.skipRawBytes(requests[2 * i] - in.getTotalBytesRead());
        int limit = in.pushLimit(requests[2 * i + 1]);
        visitRequest(in, visitor);
        in.popLimit(limit);
      }
    } catch (IOException e) {
      throw corrupt(e);
    }
  }

  private void addRequest(CodedInputStream in) throws IOException {
    if (2 * requestCount == requests.length) {
      requests = Arrays.copyOf(requests, 2 * requests.length);
    }
    int length = in.readRawVarint32();
    requests[2 * requestCount] = in.getTotalBytesRead();
    requests[2 * requestCount + 1] = length;
    requestCount++;
    in.skipRawBytes(length);
  }

  private void visitRequest(CodedInputStream in, Visitor visitor) throws IOException {
    int type = 0;
    boolean visited = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = tag >>> 3;
      if (field == TYPE_FIELD) {
        type = in.readEnum();
        continue;
      }
      visited = true;
      switch (field) {
        case 4 -> visitPut(in, visitor);
        case 5 -> visitDelete(in, visitor);
        case 8 -> visitDeleteRange(in, visitor);
        case 9 -> visitor.ingest(in.readBytes());
        default -> {
          if (type != CmdType.Get_VALUE && type != CmdType.Snap_VALUE) {
            throw unknown("request type", type);
          }
          in.skipField(tag);
        }
      }
    }
    if (!visited && type != CmdType.Get_VALUE && type != CmdType.Snap_VALUE) {
      throw unknown("request type", type);
    }
  }

  private static UnknownEntryException unknown(String kind, long number) {
    return new UnknownEntryException("unknown " + kind + " " + number);
  }

  private void visitPut(CodedInputStream in, Visitor visitor) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    Cf cf = Cf.DEFAULT;
    byte[] key = EMPTY_KEY;
    byte[] value = Bytes.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag >>> 3) {
        case 1 -> cf = cf(in.readString());
        case 2 -> key = readDataKey(in);
        case 3 -> value = in.readByteArray();
        default -> throw unknown("request field", tag >>> 3);
      }
    }
    in.popLimit(limit);
    visitor.put(cf, key, value);
  }

  private void visitDelete(CodedInputStream in, Visitor visitor) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    Cf cf = Cf.DEFAULT;
    byte[] key = EMPTY_KEY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag >>> 3) {
        case 1 -> cf = cf(in.readString());
        case 2 -> key = readDataKey(in);
        default -> throw unknown("request field", tag >>> 3);
      }
    }
    in.popLimit(limit);
    visitor.delete(cf, key);
  }

  private void visitDeleteRange(CodedInputStream in, Visitor visitor) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    Cf cf = Cf.DEFAULT;
    byte[] start = Bytes.EMPTY;
    byte[] end = Bytes.EMPTY;
    boolean notifyOnly = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag >>> 3) {
        case 1 -> cf = cf(in.readString());
        case 2 -> start = in.readByteArray();
        case 3 -> end = in.readByteArray();
        case 4 -> notifyOnly = in.readBool();
        default -> throw unknown("request field", tag >>> 3);
      }
    }
    in.popLimit(limit);
    visitor.deleteRange(cf, start, end, notifyOnly);
  }

  private byte[] readDataKey(CodedInputStream in) throws IOException {
    int length = in.readRawVarint32();
    int offset = in.getTotalBytesRead();
    in.skipRawBytes(length); // Throws if the length exceeds the entry.
    byte[] key = new byte[length + 1];
    key[0] = DataKeys.PREFIX;
    data.substring(offset, offset + length).copyTo(key, 1);
    return key;
  }

  private static Cf cf(String name) throws InvalidProtocolBufferException {
    return Cf.ofWireName(name)
        .filter(cf -> cf != Cf.RAFT)
        .orElseThrow(() -> new InvalidProtocolBufferException("no such column family: " + name));
  }

  private static CorruptionException corrupt(IOException cause) {
    return new CorruptionException(
        ErrorCodes.RAFTSTORE_PROTOBUF, "failed to decode committed Raft entry", cause);
  }
}
