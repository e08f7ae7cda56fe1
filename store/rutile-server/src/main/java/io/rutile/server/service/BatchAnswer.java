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
 * One BatchCommandsResponse, ready to be encoded. Items are written as what they hold, so that no
 * object is made that only says of which kind the answer is. Immutable.
 *
 * @param size of the encoded message
 */
record BatchAnswer(int size, OutgoingMessage.Encoder encoder) {
  /** Stands for the kind of answers that are whole items already. */
  static final int ITEMS = 0;

  byte[] toByteArray() {
    try {
      return new OutgoingMessage(size, encoder).toByteArray();
    } catch (IOException e) {
      throw new IllegalStateException("a message does not have the size that it declared", e);
    }
  }

  /** Answers of one kind, each to be an item. */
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

  /** Collects one answer. Owned by one thread. */
  static final class Builder {
    private static final int ITEM_FIELD = BatchCommandsResponse.RESPONSES_FIELD_NUMBER;

    private final BatchCommandsResponse.Builder rest = BatchCommandsResponse.newBuilder();
    private final List<Part> parts = new ArrayList<>(1);
    private int itemBytes;

    /** What the message says beside its items and their ids. */
    BatchCommandsResponse.Builder rest() {
      return rest;
    }

    /** Bytes of the items so far. */
    int itemBytes() {
      return itemBytes;
    }

    /**
     * Adds answers, as many as there are ids.
     *
     * @param field which field of {@link Response} they are, or {@link #ITEMS}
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
