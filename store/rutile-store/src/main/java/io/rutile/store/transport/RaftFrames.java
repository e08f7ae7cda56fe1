package io.rutile.store.transport;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * A gRPC marshaller for batches of Raft messages. The generated parser creates a dozen builders per
 * message, which with many regions is an eighth of a store's allocations. This one reuses a set of
 * builders per thread. Thread-safe.
 */
public final class RaftFrames implements Marshaller<BatchRaftMessage> {
  public static final RaftFrames MARSHALLER = new RaftFrames();

  private static final Marshaller<BatchRaftMessage> GENERATED =
      ProtoUtils.marshaller(BatchRaftMessage.getDefaultInstance());
  private static final ThreadLocal<Reader> READERS = ThreadLocal.withInitial(Reader::new);

  /** The BatchRaft method, with this marshaller. */
  public static final MethodDescriptor<BatchRaftMessage, Done> METHOD =
      TikvGrpc.getBatchRaftMethod().toBuilder(
              MARSHALLER, ProtoUtils.marshaller(Done.getDefaultInstance()))
          .build();

  private RaftFrames() {}

  @Override
  public InputStream stream(BatchRaftMessage frame) {
    return GENERATED.stream(frame);
  }

  @Override
  public BatchRaftMessage parse(InputStream stream) {
    try {
      return READERS.get().read(stream);
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("Invalid protobuf byte sequence")
          .withCause(e)
          .asRuntimeException();
    }
  }

  /** Parses a frame that was received without going through gRPC. */
  public static BatchRaftMessage parse(byte[] frame) throws IOException {
    return READERS.get().read(frame, frame.length);
  }

  /** Owned by one thread. Unknown fields are dropped. */
  private static final class Reader {
    private static final ExtensionRegistryLite NO_EXTENSIONS =
        ExtensionRegistryLite.getEmptyRegistry();
    private static final int RETAINED_BYTES = 1 << 20;

    // Wire types, the lowest bits of a tag.
    private static final int VARINT = WireFormat.WIRETYPE_VARINT;
    private static final int FIXED64 = WireFormat.WIRETYPE_FIXED64;
    private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private final RaftMessage.Builder envelope = RaftMessage.newBuilder();
    private final Message.Builder message = Message.newBuilder();
    private final Peer.Builder peer = Peer.newBuilder();
    private final RegionEpoch.Builder epoch = RegionEpoch.newBuilder();
    private byte[] buffer = new byte[16 << 10];

    BatchRaftMessage read(InputStream stream) throws IOException {
      int length = fill(stream);
      byte[] bytes = buffer;
      if (buffer.length > RETAINED_BYTES) {
        buffer = new byte[RETAINED_BYTES];
      }
      return read(bytes, length);
    }

    BatchRaftMessage read(byte[] bytes, int length) throws IOException {
      CodedInputStream in = CodedInputStream.newInstance(bytes, 0, length);
      BatchRaftMessage.Builder frame = BatchRaftMessage.newBuilder();
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (tag) {
          case BatchRaftMessage.MSGS_FIELD_NUMBER << 3 | BYTES -> frame.addMsgs(readMessage(in));
          case BatchRaftMessage.LAST_OBSERVED_TIME_FIELD_NUMBER << 3 | VARINT ->
              frame.setLastObservedTime(in.readUInt64());
          default -> skip(in, tag);
        }
      }
      envelope.clear();
      message.clear();
      return frame.build();
    }

    /** Reads the whole stream into the buffer, and returns its length. */
    private int fill(InputStream stream) throws IOException {
      int length = stream.readNBytes(buffer, 0, buffer.length);
      while (length == buffer.length) {
        buffer = Arrays.copyOf(buffer, 2 * length);
        length += stream.readNBytes(buffer, length, length);
      }
      return length;
    }

    private RaftMessage readMessage(CodedInputStream in) throws IOException {
      int limit = in.pushLimit(in.readRawVarint32());
      envelope.clear();
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (tag) {
          case RaftMessage.REGION_ID_FIELD_NUMBER << 3 | VARINT ->
              envelope.setRegionId(in.readUInt64());
          case RaftMessage.FROM_PEER_FIELD_NUMBER << 3 | BYTES -> {
            if (envelope.hasFromPeer()) {
              in.readMessage(envelope.getFromPeerBuilder(), NO_EXTENSIONS);
            } else {
              envelope.setFromPeer(readPeer(in));
            }
          }
          case RaftMessage.TO_PEER_FIELD_NUMBER << 3 | BYTES -> {
            if (envelope.hasToPeer()) {
              in.readMessage(envelope.getToPeerBuilder(), NO_EXTENSIONS);
            } else {
              envelope.setToPeer(readPeer(in));
            }
          }
          case RaftMessage.MESSAGE_FIELD_NUMBER << 3 | BYTES -> {
            in.readMessage(message.clear().mergeFrom(envelope.getMessage()), NO_EXTENSIONS);
            envelope.setMessage(message.build());
          }
          case RaftMessage.REGION_EPOCH_FIELD_NUMBER << 3 | BYTES -> {
            in.readMessage(epoch.clear().mergeFrom(envelope.getRegionEpoch()), NO_EXTENSIONS);
            envelope.setRegionEpoch(epoch.build());
          }
          case RaftMessage.SUPPORT_EPOCH_FIELD_NUMBER << 3 | FIXED64 ->
              envelope.setSupportEpoch(in.readFixed64());
          case RaftMessage.SUPPORT_REVISION_FIELD_NUMBER << 3 | VARINT ->
              envelope.setSupportRevision(in.readUInt64());
          case RaftMessage.HIBERNATE_FIELD_NUMBER << 3 | VARINT ->
              envelope.setHibernate(in.readBool());
          default -> readRareField(in, tag);
        }
      }
      if (in.getBytesUntilLimit() != 0) {
        throw new EOFException("Raft message is truncated");
      }
      in.popLimit(limit);
      return envelope.build();
    }

    private static void skip(CodedInputStream in, int tag) throws IOException {
      if (!in.skipField(tag)) {
        throw new IOException("unmatched protobuf end-group tag");
      }
    }

    private Peer readPeer(CodedInputStream in) throws IOException {
      in.readMessage(peer.clear(), NO_EXTENSIONS);
      return peer.build();
    }

    private void readRareField(CodedInputStream in, int tag) throws IOException {
      switch (tag) {
        case RaftMessage.IS_TOMBSTONE_FIELD_NUMBER << 3 | VARINT ->
            envelope.setIsTombstone(in.readBool());
        case RaftMessage.START_KEY_FIELD_NUMBER << 3 | BYTES ->
            envelope.setStartKey(in.readBytes());
        case RaftMessage.END_KEY_FIELD_NUMBER << 3 | BYTES -> envelope.setEndKey(in.readBytes());
        case RaftMessage.MERGE_TARGET_FIELD_NUMBER << 3 | BYTES ->
            in.readMessage(envelope.getMergeTargetBuilder(), NO_EXTENSIONS);
        case RaftMessage.EXTRA_MSG_FIELD_NUMBER << 3 | BYTES ->
            in.readMessage(envelope.getExtraMsgBuilder(), NO_EXTENSIONS);
        case RaftMessage.EXTRA_CTX_FIELD_NUMBER << 3 | BYTES ->
            envelope.setExtraCtx(in.readBytes());
        case RaftMessage.DISK_USAGE_FIELD_NUMBER << 3 | VARINT ->
            envelope.setDiskUsageValue(in.readEnum());
        default -> skip(in, tag);
      }
    }
  }
}
