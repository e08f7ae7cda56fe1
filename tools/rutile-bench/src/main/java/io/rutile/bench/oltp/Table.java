package io.rutile.bench.oltp;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.bench.copr.PackedRows;
import io.rutile.coprocessor.codec.TableKeys;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A sysbench table in TiDB's encoding: {@code id INT PRIMARY KEY, k INT, c CHAR(120), pad
 * CHAR(60)}, with a non-unique index on {@code k}.
 */
record Table(long id) {
  /** The IDs are far above those that TiDB assigns, so that the load touches no real table. */
  static final List<Table> ALL = List.of(new Table(1L << 40), new Table((1L << 40) + 1));

  static final ByteString INDEX_VALUE = ByteString.copyFromUtf8("0");

  private static final int C_BYTES = 119;
  private static final int PAD_BYTES = 59;
  private static final int DIGIT_GROUP_BYTES = 12;
  private static final int K_COLUMN = 2;
  private static final long K_INDEX = 1;
  private static final byte INT_DATUM = 3;

  /** The columns other than the primary key. */
  record Row(int k, ByteString c, ByteString pad) {
    static Row random(SplittableRandom random, int rows) {
      return new Row(random.nextInt(rows) + 1, digits(random, C_BYTES), digits(random, PAD_BYTES));
    }

    static Row decode(ByteString value) {
      int pad = value.size() - PAD_BYTES;
      int c = pad - C_BYTES;
      int k = value.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getInt(c - Integer.BYTES);
      return new Row(k, value.substring(c, pad), value.substring(pad));
    }

    Row withNextK() {
      return new Row(k + 1, c, pad);
    }

    Row withRandomC(SplittableRandom random) {
      return new Row(k, digits(random, C_BYTES), pad);
    }

    ByteString encode() {
      byte[] number = PackedRows.integer(k, Integer.BYTES);
      return unsafeWrap(PackedRows.row(K_COLUMN, number, c.toByteArray(), pad.toByteArray()));
    }

    private static ByteString digits(SplittableRandom random, int length) {
      byte[] text = new byte[length];
      for (int i = 0; i < length; i++) {
        text[i] = (byte) ((i + 1) % DIGIT_GROUP_BYTES == 0 ? '-' : '0' + random.nextInt(10));
      }
      return unsafeWrap(text);
    }
  }

  /** Returns the key before all rows and index entries, where TiDB splits off a new table. */
  ByteString prefix() {
    return unsafeWrap(TableKeys.recordPrefix(id), 0, 1 + Long.BYTES);
  }

  ByteString rowKey(long handle) {
    return unsafeWrap(TableKeys.recordKey(id, handle));
  }

  ByteString indexKey(Row row, long handle) {
    return unsafeWrap(
        ByteBuffer.allocate(TableKeys.INDEX_PREFIX_BYTES + 2 * (1 + Long.BYTES))
            .put(prefix().asReadOnlyByteBuffer())
            .put((byte) '_')
            .put((byte) 'i')
            .putLong(K_INDEX ^ Long.MIN_VALUE)
            .put(INT_DATUM)
            .putLong(row.k() ^ Long.MIN_VALUE)
            .put(INT_DATUM)
            .putLong(handle ^ Long.MIN_VALUE)
            .array());
  }
}
