package io.rutile.server.service;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A BatchCommandsResponse, ready to be encoded. Responses are written directly, without allocating
 * the {@link Response} wrapper of each item. Immutable.
 *
 * @param size the size of the encoded message
 */
record BatchAnswer(int size, OutgoingMessage.Encoder encoder) {
  /** The field number for responses that are already wrapped as items. */
  static final int ITEMS = 0;

  byte[] toByteArray() {
    try {
      return new OutgoingMessage(size, encoder).toByteArray();
    } catch (IOException e) {
      throw new IllegalStateException("a message does not have the size that it declared", e);
    }
  }

  /** Responses of one type, each of which becomes an item. */
  private record Part(int field, List<? extends MessageLite> answers) {
    int itemSize(MessageLite answer) {
      int size = answer.getSerializedSize();
      return field == ITEMS
          ? size
          : CodedOutputStream.computeTagSize(field)
              + CodedOutputStream.computeUInt32SizeNoTag(size)
              + size;
    }
  }

  /** Owned by one thread. */
  static final class Builder {
    private static final int ITEM_FIELD = BatchCommandsResponse.RESPONSES_FIELD_NUMBER;

    private final BatchCommandsResponse.Builder rest = BatchCommandsResponse.newBuilder();
    private final List<Part> parts = new ArrayList<>(1);
    private int itemBytes;

    /** The message's other fields, besides its items and their IDs. */
    BatchCommandsResponse.Builder rest() {
      return rest;
    }

    /** Bytes of the items so far. */
    int itemBytes() {
      return itemBytes;
    }

    /**
     * Adds one response for each ID.
     *
     * @param field the responses' field number in {@link Response}, or {@link #ITEMS}
     */
    void add(long[] ids, int field, List<? extends MessageLite> answers) {
      Part part = new Part(field, answers);
      parts.add(part);
      itemBytes = Math.addExact(itemBytes, itemBytes(part));
      addIds(ids);
    }

    private void addIds(long[] ids) {
      for (long id : ids) {
        rest.addRequestIds(id);
      }
    }

    private static int itemBytes(Part part) {
      int bytes = 0;
      for (MessageLite answer : part.answers) {
        int size = part.itemSize(answer);
        bytes =
            Math.addExact(
                bytes,
                CodedOutputStream.computeTagSize(ITEM_FIELD)
                    + CodedOutputStream.computeUInt32SizeNoTag(size)
                    + size);
      }
      return bytes;
    }

    BatchAnswer build() {
      BatchCommandsResponse others = rest.build();
      return new BatchAnswer(
          Math.addExact(itemBytes, others.getSerializedSize()),
          out -> {
            for (Part part : parts) {
              write(part, out);
            }
            others.writeTo(out);
          });
    }

    private static void write(Part part, CodedOutputStream out) throws IOException {
      for (MessageLite answer : part.answers) {
        if (part.field == ITEMS) {
          out.writeMessage(ITEM_FIELD, answer);
        } else {
          out.writeTag(ITEM_FIELD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
          out.writeUInt32NoTag(part.itemSize(answer));
          out.writeMessage(part.field, answer);
        }
      }
    }
  }
}
