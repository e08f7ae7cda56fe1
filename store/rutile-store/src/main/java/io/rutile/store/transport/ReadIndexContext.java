package io.rutile.store.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftcmdpb.RaftCmdResponse;
import io.rutile.proto.raftcmdpb.ReadIndexRequest;
import io.rutile.proto.raftcmdpb.ReadIndexResponse;
import io.rutile.proto.raftcmdpb.Request;
import io.rutile.proto.raftcmdpb.Response;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.ReadGuard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The context of a ReadIndex request and its response: a 16-byte ID, and the start_ts and ranges of
 * each read that the leader must check for memory locks. A response carries the locks that block
 * any of them.
 *
 * <p>Between Rutile stores, the ID is followed by a type byte (0 for a request, 1 for a response)
 * and a {@code RaftCmdRequest} or {@code RaftCmdResponse} with one item per read.
 *
 * <p>TiKV's format is a sequence of fields, each a letter, a length and a message: {@code r} for
 * the request's single read, and {@code l} for the lock that blocks it. A request with several
 * reads is sent to TiKV as {@link #forTikv one request per read}, numbered in the ID. TiKV treats
 * an unknown format as a request without reads, and would skip the lock check.
 *
 * @param idBytes the ID; from Rutile stores, the peer ID and a sequence number, 8 bytes each
 * @param tikvFormat whether it is in TiKV's format
 * @param reads the reads of a request
 * @param locks the lock that blocks each read, or null; empty in a request
 */
public record ReadIndexContext(
    ByteString idBytes,
    boolean tikvFormat,
    List<ReadIndexRequest> reads,
    List<@Nullable LockInfo> locks) {
  private static final int ID_BYTES = 16;
  private static final byte REQUEST = 0;
  private static final byte RESPONSE = 1;
  private static final byte TIKV_READ = 'r';
  private static final byte TIKV_LOCK = 'l';

  /** In an ID, the read's number is stored in the bits above the peer ID. */
  private static final int READ_NUMBER_SHIFT = 48;

  /** Returns null if the context is malformed. */
  public static @Nullable ReadIndexContext parse(ByteString bytes) {
    if (bytes.size() < ID_BYTES) {
      return null;
    }
    ByteString idBytes = bytes.substring(0, ID_BYTES);
    try {
      if (bytes.size() == ID_BYTES
          || (bytes.byteAt(ID_BYTES) != REQUEST && bytes.byteAt(ID_BYTES) != RESPONSE)) {
        return ofTikv(idBytes, bytes.substring(ID_BYTES).newCodedInput());
      }
      ByteString body = bytes.substring(ID_BYTES + 1);
      if (bytes.byteAt(ID_BYTES) == RESPONSE) {
        List<@Nullable LockInfo> locks = locks(RaftCmdResponse.parseFrom(body));
        return new ReadIndexContext(idBytes, false, List.of(), locks);
      }
      List<ReadIndexRequest> reads =
          RaftCmdRequest.parseFrom(body).getRequestsList().stream()
              .map(Request::getReadIndex)
              .toList();
      return new ReadIndexContext(idBytes, false, reads, List.of());
    } catch (IOException e) {
      return null;
    }
  }

  private static ReadIndexContext ofTikv(ByteString idBytes, CodedInputStream in)
      throws IOException {
    List<ReadIndexRequest> reads = new ArrayList<>();
    List<@Nullable LockInfo> locks = new ArrayList<>();
    while (!in.isAtEnd()) {
      switch (in.readRawByte()) {
        case TIKV_READ ->
            reads.add(ReadIndexRequest.parseFrom(in.readRawBytes(in.readRawVarint32())));
        case TIKV_LOCK -> locks.add(LockInfo.parseFrom(in.readRawBytes(in.readRawVarint32())));
        default -> {
          // TiKV also stops at an unknown field.
          return new ReadIndexContext(idBytes, true, reads, locks);
        }
      }
    }
    return new ReadIndexContext(idBytes, true, reads, locks);
  }

  private static List<@Nullable LockInfo> locks(RaftCmdResponse result) {
    List<@Nullable LockInfo> locks = new ArrayList<>(result.getResponsesCount());
    for (Response response : result.getResponsesList()) {
      locks.add(response.getReadIndex().hasLocked() ? response.getReadIndex().getLocked() : null);
    }
    return locks;
  }

  /** The requesting peer, if it is on a Rutile store. */
  public long peerId() {
    return idBytes.asReadOnlyByteBuffer().getLong() & ((1L << READ_NUMBER_SHIFT) - 1);
  }

  /** The request's sequence number. */
  public long id() {
    return idBytes.asReadOnlyByteBuffer().getLong(Long.BYTES);
  }

  /** The 1-based number of the read if it was sent alone; 0 if all were sent together. */
  public int readNumber() {
    return (int) (idBytes.asReadOnlyByteBuffer().getLong() >>> READ_NUMBER_SHIFT);
  }

  /** Encodes a request. The leader must check {@code reads} for memory locks. */
  public static ByteString encodeRequest(long peerId, long id, List<ReadGuard.Replica> reads) {
    RaftCmdRequest.Builder body = RaftCmdRequest.newBuilder();
    for (ReadGuard.Replica read : reads) {
      ReadIndexRequest.Builder request = ReadIndexRequest.newBuilder().setStartTs(read.startTs());
      for (KeyRange range : read.ranges()) {
        request.addKeyRanges(
            io.rutile.proto.kvrpcpb.KeyRange.newBuilder()
                .setStartKey(UnsafeByteOperations.unsafeWrap(range.start()))
                .setEndKey(UnsafeByteOperations.unsafeWrap(range.end())));
      }
      body.addRequests(Request.newBuilder().setReadIndex(request));
    }
    return encode(idBytes(peerId, id), REQUEST, body.build());
  }

  /** Converts a message for a TiKV store. A ReadIndex request becomes one request per read. */
  public static List<RaftMessage> forTikv(RaftMessage message) {
    Message inner = message.getMessage();
    if (inner.getMsgType() != MessageType.MsgReadIndex || inner.getEntriesCount() != 1) {
      return List.of(message);
    }
    ReadIndexContext context = parse(inner.getEntries(0).getData());
    if (context == null || context.tikvFormat || context.reads.isEmpty()) {
      return List.of(message);
    }
    List<RaftMessage> requests = new ArrayList<>(context.reads.size());
    for (ReadIndexRequest read : context.reads) {
      long readNumber = requests.size() + 1L;
      ByteString idBytes =
          idBytes(readNumber << READ_NUMBER_SHIFT | context.peerId(), context.id());
      Entry entry = Entry.newBuilder().setData(encodeForTikv(idBytes, TIKV_READ, read)).build();
      requests.add(message.toBuilder().setMessage(inner.toBuilder().setEntries(0, entry)).build());
    }
    return requests;
  }

  /**
   * Encodes a response with the locks that block the reads. Null if there are none, in which case
   * the request's context can be reused.
   *
   * @param findLock finds the lock that blocks a read
   */
  public @Nullable ByteString checkLocks(Function<ReadIndexRequest, Optional<LockInfo>> findLock) {
    RaftCmdResponse.Builder body = RaftCmdResponse.newBuilder();
    LockInfo first = null;
    for (ReadIndexRequest read : reads) {
      ReadIndexResponse.Builder result = ReadIndexResponse.newBuilder();
      LockInfo lock = findLock.apply(read).orElse(null);
      if (lock != null) {
        result.setLocked(lock);
        first = first == null ? lock : first;
      }
      body.addResponses(Response.newBuilder().setReadIndex(result));
    }
    if (first == null) {
      return null;
    }
    return tikvFormat
        ? encodeForTikv(idBytes, TIKV_LOCK, first)
        : encode(idBytes, RESPONSE, body.build());
  }

  public static List<KeyRange> ranges(ReadIndexRequest read) {
    return read.getKeyRangesList().stream()
        .map(range ->
            new KeyRange(range.getStartKey().toByteArray(), range.getEndKey().toByteArray()))
        .toList();
  }

  private static ByteString idBytes(long peer, long id) {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(ID_BYTES).putLong(peer).putLong(id).array());
  }

  private static ByteString encode(ByteString idBytes, byte kind, MessageLite body) {
    byte[] bytes = new byte[ID_BYTES + 1 + body.getSerializedSize()];
    idBytes.copyTo(bytes, 0);
    bytes[ID_BYTES] = kind;
    body.toByteString().copyTo(bytes, ID_BYTES + 1);
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  private static ByteString encodeForTikv(ByteString idBytes, byte letter, MessageLite message) {
    ByteString.Output bytes = ByteString.newOutput();
    try {
      idBytes.writeTo(bytes);
      bytes.write(letter);
      message.writeDelimitedTo(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // Cannot happen with an in-memory stream.
    }
    return bytes.toByteString();
  }
}
