package io.rutile.coprocessor.request;

import com.google.protobuf.ByteString;
import io.rutile.coprocessor.codec.MessageBytes;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.SelectResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a response without copying its rows. Copies would double the garbage of concurrent large
 * responses, and GC pauses also stall the threads that serve point gets.
 */
final class ResponseBytes {

  private ResponseBytes() {}

  /** Equivalent to {@code toByteString()}, except that the row chunks come last. */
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
