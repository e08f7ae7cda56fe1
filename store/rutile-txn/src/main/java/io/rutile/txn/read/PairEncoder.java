package io.rutile.txn.read;

import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.txn.request.RequestMemory;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the key-value pairs of a scan as protobuf, directly from the engine's memory. Building a
 * message would allocate seven objects per pair, which would cost more than reading the pair.
 *
 * <p>The output is a list of chunks of growing size, so nothing is copied when it grows. Owned by
 * one thread.
 */
public final class PairEncoder implements PairSink {
  private static final int FIRST_CHUNK_BYTES = Threshold.of(2 << 10);

  /** The maximum chunk size, below what the JVM's garbage collector treats as humongous. */
  private static final int MAX_CHUNK_BYTES = Threshold.of(2 << 10, 256 << 10);

  private final int field;
  private final RequestMemory memory;
  private final List<ByteString> chunks = new ArrayList<>();
  private byte[] chunk = Bytes.EMPTY;
  private int end;
  private long count;

  /**
   * @param field the field number of the response's pairs, at most 15
   * @param memory the account charged for each chunk
   */
  public PairEncoder(int field, RequestMemory memory) {
    this.field = field;
    this.memory = memory;
  }

  public long count() {
    return count;
  }

  @Override
  public void add(byte[] key, byte[] value) {
    begin(fieldBytes(key.length) + fieldBytes(value.length));
    put(KvPair.KEY_FIELD_NUMBER, key);
    put(KvPair.VALUE_FIELD_NUMBER, value);
  }

  public void add(byte[] key, long valueAddress, int valueLength) {
    begin(fieldBytes(key.length) + fieldBytes(valueLength));
    put(KvPair.KEY_FIELD_NUMBER, key);
    put(KvPair.VALUE_FIELD_NUMBER, valueAddress, valueLength);
  }

  @Override
  public void add(long keyAddress, int keyLength, long valueAddress, int valueLength) {
    begin(fieldBytes(keyLength) + fieldBytes(valueLength));
    put(KvPair.KEY_FIELD_NUMBER, keyAddress, keyLength);
    put(KvPair.VALUE_FIELD_NUMBER, valueAddress, valueLength);
  }

  /** Adds a pair with other fields, such as an error. */
  public void add(KvPair pair) {
    ByteString encoded = pair.toByteString();
    begin(encoded.size());
    encoded.copyTo(chunk, end);
    end += encoded.size();
  }

  /** Returns a response that contains only these pairs. */
  public <M extends MessageLite> Encoded<M> finish(Parser<M> response) {
    closeChunk();
    return new Encoded<>(ByteString.copyFrom(chunks), response);
  }

  /** Returns the encoded size of a bytes field, which is omitted if it is empty. */
  private static int fieldBytes(int length) {
    return length == 0 ? 0 : 1 + computeUInt32SizeNoTag(length) + length;
  }

  private void begin(int pairBytes) {

    int needed = 1 + computeUInt32SizeNoTag(pairBytes) + pairBytes;
    if (needed > chunk.length - end) {
      int targetBytes = Math.clamp(2L * chunk.length, FIRST_CHUNK_BYTES, MAX_CHUNK_BYTES);
      closeChunk();
      // A multiple of this pair's size, so that little space is wasted.
      int length = Math.max(1, targetBytes / needed) * needed;
      memory.reserve(length);
      chunk = new byte[length];
    }
    putHeader(field, pairBytes);
    count++;
  }

  private void closeChunk() {
    chunks.add(UnsafeByteOperations.unsafeWrap(chunk, 0, end));
    end = 0;
  }

  private void put(int number, byte[] bytes) {
    if (bytes.length > 0) {
      putHeader(number, bytes.length);
      System.arraycopy(bytes, 0, chunk, end, bytes.length);
      end += bytes.length;
    }
  }

  private void put(int number, long address, int length) {
    if (length > 0) {
      putHeader(number, length);
      OffHeap.copyTo(address, length, chunk, end);
      end += length;
    }
  }

  private void putHeader(int number, int length) {
    chunk[end++] = (byte) (number << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
    end = Numbers.putVarint(chunk, end, length);
  }
}
