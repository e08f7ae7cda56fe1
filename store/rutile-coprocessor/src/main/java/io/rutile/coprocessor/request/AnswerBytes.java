package io.rutile.coprocessor.request;

import com.google.protobuf.ByteString;
import io.rutile.coprocessor.codec.MessageBytes;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.SelectResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes answers without a copy of their rows. Many large answers at once would else make twice
 * the garbage, and all threads stand still while it is collected, those that serve gets too.
 */
final class AnswerBytes {

  private AnswerBytes() {}

  /** The same message as {@code toByteString()} gives, with the chunks of rows behind the rest. */
  static ByteString of(SelectResponse response) {
    List<ByteString> parts = new ArrayList<>(1 + response.getChunksCount());
    parts.add(response.toBuilder().clearChunks().build().toByteString());
    for (Chunk chunk : response.getChunksList()) {
      ByteString rows = MessageBytes.field(Chunk.ROWS_DATA_FIELD_NUMBER, chunk.getRowsData());
      parts.add(MessageBytes.field(SelectResponse.CHUNKS_FIELD_NUMBER, rows));
    }
    return ByteString.copyFrom(parts);
  }
}
