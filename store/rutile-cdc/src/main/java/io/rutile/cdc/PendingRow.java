package io.rutile.cdc;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.proto.cdcpb.Event.Row;
import java.util.function.Supplier;

/** A row whose values have not been read yet, and the memory in bytes that it will take. */
record PendingRow(long bytes, Supplier<Row> reader) {
  /** The heap that a row takes in addition to its key and values. */
  private static final int OVERHEAD_BYTES = 160;

  static PendingRow of(Row.Builder row, LazyValue value, LazyValue oldValue) {
    return withPayload(
        (long) row.getKey().size() + value.length() + oldValue.length(),
        () ->
            row.setValue(unsafeWrap(value.read()))
                .setOldValue(unsafeWrap(oldValue.read()))
                .build());
  }

  static PendingRow withPayload(long payloadBytes, Supplier<Row> reader) {
    return new PendingRow(OVERHEAD_BYTES + payloadBytes, reader);
  }

  Row read() {
    return reader.get();
  }
}
