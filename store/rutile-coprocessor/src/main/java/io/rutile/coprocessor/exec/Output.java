package io.rutile.coprocessor.exec;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.codec.ChunkWriter;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.EncodeType;
import java.util.List;

/** Encodes a response's output columns, either row by row as datums or in the chunk encoding. */
final class Output {
  /**
   * The size from which a chunk wraps the buffer instead of copying it. A full buffer is also
   * wrapped.
   */
  private static final int ZERO_COPY_BYTES = Threshold.of(2 << 20);

  private final QueryMemory memory = QueryMemory.current();
  private final EvalContext context;
  private final List<FieldType> schema;
  private final int[] offsets;
  private final boolean chunkEncoding;
  private ByteWriter out = new ByteWriter(memory.batch());

  /**
   * @param outputOffsets the offsets of the output columns
   * @param chunkEncoding whether to use the chunk encoding, provided that it supports all their
   *     types
   */
  Output(
      EvalContext context,
      List<FieldType> schema,
      List<Integer> outputOffsets,
      boolean chunkEncoding) {
    this.context = context;
    this.schema = schema;
    for (int offset : outputOffsets) {
      if (offset < 0 || offset >= schema.size()) {
        throw new PlanException(
            "Invalid output offset (schema has "
                + schema.size()
                + " columns, access index "
                + Integer.toUnsignedString(offset)
                + ")");
      }
    }
    this.offsets = new int[outputOffsets.size()];
    boolean allTypesSupported = true;
    for (int i = 0; i < offsets.length; i++) {
      offsets[i] = outputOffsets.get(i);
      allTypesSupported &= schema.get(offsets[i]).hasEvalType();
    }
    this.chunkEncoding = chunkEncoding && allTypesSupported;
  }

  EncodeType encoding() {
    return chunkEncoding ? EncodeType.TypeChunk : EncodeType.TypeDefault;
  }

  /** Encodes a batch as a response chunk. The chunk's memory stays reserved. */
  Chunk encode(Batch batch) {
    out.clear();
    write(batch);
    ByteString rows;
    if (out.size() < Math.min(out.array().length, ZERO_COPY_BYTES)) {
      memory.retained().reserve(out.size());
      rows = ByteString.copyFrom(out.array(), 0, out.size());
    } else {
      memory.batch().release(out.array().length);
      memory.retained().reserve(out.array().length);
      rows = UnsafeByteOperations.unsafeWrap(out.array(), 0, out.size());
      out = new ByteWriter(memory.batch());
    }
    return Chunk.newBuilder().setRowsData(rows).build();
  }

  private void write(Batch batch) {
    if (chunkEncoding) {
      for (int offset : offsets) {
        ChunkWriter.write(schema.get(offset), batch.column(context, offset), batch.size(), out);
      }
      return;
    }
    for (int row = 0; row < batch.size(); row++) {
      for (int offset : offsets) {
        batch.write(context, offset, row, out);
      }
    }
  }
}
