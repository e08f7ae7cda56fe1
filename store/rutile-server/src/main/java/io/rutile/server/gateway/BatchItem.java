package io.rutile.server.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.rpc.server.OversizedBatches;
import io.rutile.rpc.server.OversizedBatches.Stub;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request of a {@code BatchCommands} frame (a gRPC message with a batch of requests). Also
 * splits and joins frames.
 *
 * @param command the request's field number, which is also the field number of its response
 * @param storeId the target store, or 0 if the request names none
 * @param stub the placeholder for an oversized request, otherwise null
 */
record BatchItem(long id, int command, long storeId, ByteString encoded, @Nullable Stub stub) {
  /**
   * Far above the batch size of any client. It bounds the number of objects and error responses
   * that one frame can produce.
   */
  static final int MAX_ITEMS_PER_FRAME = 1 << 15;

  // The tags are the same in requests and responses.
  private static final int ITEM_TAG = 1 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int ID_TAG = 2 << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int PACKED_IDS_TAG = 2 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /** Splits a frame. Items are copies, so that a queued item does not retain the whole frame. */
  static List<BatchItem> split(byte[] frame) throws IOException {
    List<Long> ids = ids(frame);
    List<BatchItem> items = new ArrayList<>(ids.size());
    CodedInputStream in = CodedInputStream.newInstance(frame);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag != ITEM_TAG) {
        in.skipField(tag);
      } else if (items.size() < ids.size()) {
        items.add(of(ids.get(items.size()), in.readBytes()));
      } else {
        throw new IOException("more requests than IDs");
      }
    }
    if (items.size() < ids.size()) {
      throw new IOException("more IDs than requests");
    }
    return items;
  }

  private static BatchItem of(long id, ByteString encoded) throws IOException {
    CodedInputStream in = encoded.newCodedInput();
    int tag = in.readTag();
    if (tag == OversizedBatches.STUB_TAG) {
      Stub stub = Stub.read(in);
      return new BatchItem(id, stub.command(), 0, encoded, stub);
    }
    int command = WireFormat.getTagFieldNumber(tag);
    if (command != 0) {
      var _ = in.pushLimit(in.readRawVarint32());
    }
    return new BatchItem(id, command, Messages.storeId(in), encoded, null);
  }

  /** The IDs in a frame of requests or responses. */
  static List<Long> ids(byte[] frame) throws IOException {
    List<Long> ids = new ArrayList<>();
    CodedInputStream in = CodedInputStream.newInstance(frame);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == ID_TAG) {
        readId(in, ids);
      } else if (tag == PACKED_IDS_TAG) {
        int outer = in.pushLimit(in.readRawVarint32());
        while (!in.isAtEnd()) {
          readId(in, ids);
        }
        in.popLimit(outer);
      } else {
        in.skipField(tag);
      }
    }
    return ids;
  }

  private static void readId(CodedInputStream in, List<Long> ids) throws IOException {
    if (ids.size() == MAX_ITEMS_PER_FRAME) {
      throw new IOException("more than " + MAX_ITEMS_PER_FRAME + " requests");
    }
    ids.add(in.readUInt64());
  }

  static byte[] join(List<BatchItem> items) {
    int itemBytes = 0;
    int idBytes = 0;
    for (BatchItem item : items) {
      itemBytes += 1 + CodedOutputStream.computeBytesSizeNoTag(item.encoded);
      idBytes += CodedOutputStream.computeUInt64SizeNoTag(item.id);
    }
    byte[] frame =
        new byte[itemBytes + 1 + CodedOutputStream.computeUInt32SizeNoTag(idBytes) + idBytes];
    CodedOutputStream out = CodedOutputStream.newInstance(frame);
    try {
      for (BatchItem item : items) {
        out.writeUInt32NoTag(ITEM_TAG);
        out.writeBytesNoTag(item.encoded);
      }
      out.writeUInt32NoTag(PACKED_IDS_TAG);
      out.writeUInt32NoTag(idBytes);
      for (BatchItem item : items) {
        out.writeUInt64NoTag(item.id);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return frame;
  }

  /**
   * Builds the error response. A command whose response has no region error field gets an empty
   * item, which clients treat as a transport error.
   */
  Response errorResponse(Error error) {
    return errorResponse(command, error);
  }

  static Response errorResponse(int command, Error error) {
    FieldDescriptor field = Response.getDescriptor().findFieldByNumber(command);
    Message response = field == null ? null : Messages.withError(field.getMessageType(), error);
    return response == null
        ? Response.getDefaultInstance()
        : Response.newBuilder().setField(field, response).build();
  }
}
