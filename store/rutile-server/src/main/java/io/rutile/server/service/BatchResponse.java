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
record BatchResponse(int size, OutgoingMessage.Encoder encoder) {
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
  private record Group(int field, List<? extends MessageLite> responses) {
    int itemSize(MessageLite response) {
      int size = response.getSerializedSize();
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

    private final BatchCommandsResponse.Builder envelope = BatchCommandsResponse.newBuilder();
    private final List<Group> groups = new ArrayList<>(1);
    private int itemBytes;

    /** The message's other fields, besides its items and their IDs. */
    BatchCommandsResponse.Builder envelope() {
      return envelope;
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
    void add(long[] ids, int field, List<? extends MessageLite> responses) {
      Group group = new Group(field, responses);
      groups.add(group);
      itemBytes = Math.addExact(itemBytes, itemBytes(group));
      addIds(ids);
    }

    private void addIds(long[] ids) {
      for (long id : ids) {
        envelope.addRequestIds(id);
      }
    }

    private static int itemBytes(Group group) {
      int bytes = 0;
      for (MessageLite response : group.responses) {
        int size = group.itemSize(response);
        bytes =
            Math.addExact(
                bytes,
                CodedOutputStream.computeTagSize(ITEM_FIELD)
                    + CodedOutputStream.computeUInt32SizeNoTag(size)
                    + size);
      }
      return bytes;
    }

    BatchResponse build() {
      BatchCommandsResponse builtEnvelope = envelope.build();
      return new BatchResponse(
          Math.addExact(itemBytes, builtEnvelope.getSerializedSize()),
          out -> {
            for (Group group : groups) {
              write(group, out);
            }
            builtEnvelope.writeTo(out);
          });
    }

    private static void write(Group group, CodedOutputStream out) throws IOException {
      for (MessageLite response : group.responses) {
        if (group.field == ITEMS) {
          out.writeMessage(ITEM_FIELD, response);
        } else {
          out.writeTag(ITEM_FIELD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
          out.writeUInt32NoTag(group.itemSize(response));
          out.writeMessage(group.field, response);
        }
      }
    }
  }
}
