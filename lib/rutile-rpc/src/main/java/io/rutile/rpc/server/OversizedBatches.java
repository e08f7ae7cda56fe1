package io.rutile.rpc.server;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.netty.buffer.ByteBuf;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Discards the messages of a {@code BatchCommands} stream that exceed the server's limit, as they
 * arrive. gRPC would end the stream instead, which clients treat as a network error: they resend
 * the request for minutes, and each time lose all other requests on the stream.
 *
 * <p>gRPC gets a small substitute message with the same request IDs and a {@link Stub} for each
 * request, and the service rejects those requests individually. The substitute is a valid message,
 * so it can be forwarded. Compressed messages pass unchanged.
 *
 * <p><b>Flow control.</b> gRPC returns the substitute's bytes to the client's window, so this class
 * withholds the same number of discarded bytes from its own window updates.
 *
 * <p>Owned by the connection's event loop.
 */
public final class OversizedBatches {
  static final String PATH = "/tikvpb.Tikv/BatchCommands";

  /** The tag that starts a {@link Stub}. No command has this field number. */
  public static final int STUB_TAG = 2047 << 3 | WireFormat.WIRETYPE_VARINT;

  /**
   * The maximum size of a substitute message: enough for about a thousand requests, and well below
   * half of any flow-control window.
   */
  private static final int MAX_SUBSTITUTE_BYTES = 16 << 10;

  /** The overhead of a message with a single request. */
  private static final int ENVELOPE_BYTES = 64;

  private static final int PREFIX_BYTES = 5;

  /**
   * The placeholder for a discarded request.
   *
   * @param command the command's field number
   * @param excessiveBytes the request's size if it exceeds the limit by itself; 0 if only the whole
   *     batch was too large
   */
  public record Stub(int command, long excessiveBytes) {
    /** Reads what follows {@link #STUB_TAG}. */
    public static Stub read(CodedInputStream in) throws IOException {
      long bytes = in.readUInt64();
      return new Stub(WireFormat.getTagFieldNumber(in.readTag()), bytes);
    }
  }

  private final int limitBytes;
  private long prefix;
  private int prefixBytes;

  /** The remaining bytes of the current message. */
  private long remainingBytes;

  private @Nullable Substitute substitute;

  /** Discarded bytes that are not yet returned to the window or covered by a substitute. */
  private int withheldBytes;

  OversizedBatches(int limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** The maximum number of bytes by which {@link #filter}'s next output can exceed its input. */
  int pendingBytes() {
    return substitute == null ? prefixBytes : PREFIX_BYTES + withheldBytes;
  }

  /**
   * Consumes the payload of a DATA frame, and writes the bytes to pass on to gRPC.
   *
   * @return the number of discarded bytes that the caller must return to the flow-control window
   * @throws InvalidProtocolBufferException if an oversized message is malformed or has too many
   *     requests
   */
  int filter(ByteBuf in, ByteBuf out) throws InvalidProtocolBufferException {
    int returned = 0;
    while (in.isReadable()) {
      if (remainingBytes == 0) {
        readPrefix(in, out);
        continue;
      }
      int length = (int) Math.min(remainingBytes, in.readableBytes());
      remainingBytes -= length;
      if (substitute == null) {
        out.writeBytes(in, length);
        continue;
      }
      substitute.parse(in.readSlice(length));
      withheldBytes += length;
      int stillWithheld = Math.min(withheldBytes, MAX_SUBSTITUTE_BYTES);
      if (remainingBytes == 0) {
        byte[] message = substitute.finish(stillWithheld);
        out.writeByte(0).writeInt(message.length).writeBytes(message);
        substitute = null;
        returned += withheldBytes - message.length;
        withheldBytes = 0;
      } else {
        returned += withheldBytes - stillWithheld;
        withheldBytes = stillWithheld;
      }
    }
    return returned;
  }

  private void readPrefix(ByteBuf in, ByteBuf out) {
    prefix = prefix << 8 | in.readUnsignedByte();
    if (++prefixBytes == PREFIX_BYTES) {
      int flags = (int) (prefix >>> 32);
      remainingBytes = prefix & 0xFFFF_FFFFL;
      if (flags == 0 && remainingBytes > limitBytes) {
        substitute = new Substitute();
      } else {
        out.writeByte(flags).writeInt((int) remainingBytes);
      }
      prefix = 0;
      prefixBytes = 0;
    }
  }

  /** The meaning of the next varint in a discarded message. */
  private enum ParseState {
    TAG,
    VALUE,
    LENGTH,
    COMMAND
  }

  /**
   * Builds a substitute by incrementally parsing the top level of a message. It keeps the request
   * IDs and the command type of each request.
   */
  private final class Substitute {
    private final ByteArrayOutputStream kept = new ByteArrayOutputStream();
    private ParseState state = ParseState.TAG;
    private long varint;
    private int varintBytes;
    private int tag;
    private long requestBytes;

    /** The rest of the current field's contents. */
    private long remainingFieldBytes;

    void parse(ByteBuf in) throws InvalidProtocolBufferException {
      while (in.isReadable()) {
        if (remainingFieldBytes == 0) {
          readVarintByte(in.readByte());
        } else if (isRequestIdsField()) {
          kept.write(in.readByte());
          remainingFieldBytes--;
        } else {
          int skipped = (int) Math.min(remainingFieldBytes, in.readableBytes());
          in.skipBytes(skipped);
          remainingFieldBytes -= skipped;
        }
        require(kept.size() <= MAX_SUBSTITUTE_BYTES);
      }
    }

    byte[] finish(int maxBytes) throws InvalidProtocolBufferException {
      require(
          state == ParseState.TAG
              && varintBytes == 0
              && remainingFieldBytes == 0
              && kept.size() <= maxBytes);
      return kept.toByteArray();
    }

    private boolean isRequestIdsField() {
      return WireFormat.getTagFieldNumber(tag) == BatchCommandsRequest.REQUEST_IDS_FIELD_NUMBER;
    }

    private void readVarintByte(byte b) throws InvalidProtocolBufferException {
      require(varintBytes < 10);
      varint |= (b & 0x7FL) << (7 * varintBytes++);
      if (b >= 0) {
        state = onVarint(varint);
        varint = 0;
        varintBytes = 0;
        require(remainingFieldBytes >= 0);
      }
    }

    private ParseState onVarint(long value) throws InvalidProtocolBufferException {
      return switch (state) {
        case TAG -> {
          tag = (int) value;
          int type = WireFormat.getTagWireType(tag);
          require(
              type == WireFormat.WIRETYPE_VARINT || type == WireFormat.WIRETYPE_LENGTH_DELIMITED);
          yield type == WireFormat.WIRETYPE_VARINT ? ParseState.VALUE : ParseState.LENGTH;
        }
        case VALUE -> {
          keepIfIds(value);
          yield ParseState.TAG;
        }
        case LENGTH -> onLength(value);
        case COMMAND -> {
          keepStub(WireFormat.getTagFieldNumber((int) value));
          remainingFieldBytes = requestBytes - varintBytes;
          yield ParseState.TAG;
        }
      };
    }

    private ParseState onLength(long length) {
      if (WireFormat.getTagFieldNumber(tag) != BatchCommandsRequest.REQUESTS_FIELD_NUMBER) {
        keepIfIds(length);
        remainingFieldBytes = length;
        return ParseState.TAG;
      }
      requestBytes = length;
      if (length == 0) {
        keepStub(0);
        return ParseState.TAG;
      }
      return ParseState.COMMAND;
    }

    private void keepIfIds(long value) {
      if (isRequestIdsField()) {
        writeVarint(kept, tag);
        writeVarint(kept, value);
      }
    }

    private void keepStub(int command) {
      ByteArrayOutputStream stub = new ByteArrayOutputStream();
      writeVarint(stub, STUB_TAG);
      writeVarint(stub, requestBytes > limitBytes - ENVELOPE_BYTES ? requestBytes : 0);
      if (command != 0) {
        writeVarint(stub, (long) command << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
        writeVarint(stub, 0);
      }
      writeVarint(kept, tag);
      writeVarint(kept, stub.size());
      kept.writeBytes(stub.toByteArray());
    }

    private void require(boolean condition) throws InvalidProtocolBufferException {
      if (!condition) {
        throw new InvalidProtocolBufferException(
            "gRPC message exceeds maximum size " + limitBytes + "; send smaller batches");
      }
    }
  }

  private static void writeVarint(ByteArrayOutputStream out, long value) {
    long remaining = value;
    for (; (remaining & ~0x7FL) != 0; remaining >>>= 7) {
      out.write((int) remaining | 0x80);
    }
    out.write((int) remaining);
  }
}
