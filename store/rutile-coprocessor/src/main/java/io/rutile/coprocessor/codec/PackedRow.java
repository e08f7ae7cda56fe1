package io.rutile.coprocessor.codec;

import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.threshold.Threshold;
import java.util.Arrays;

/**
 * Locates columns in row format v2:
 *
 * <pre>
 * 128 | flags | non-NULL count (2) | NULL count (2) | non-NULL column IDs | NULL column IDs
 * | end offsets | values | checksums
 * </pre>
 *
 * <p>IDs take 1 byte and offsets 2, or 4 each in large rows. Most rows of a table have the same
 * header (everything before the offsets), so column lookups are cached per header.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class PackedRow {
  /** The first byte of a v2 row. No datum starts with it. */
  public static final int VERSION = 128;

  /** The value index of a column that is absent from the row, as opposed to NULL. */
  public static final int MISSING = -1;

  public static final int NULL = -2;

  private static final int BIG_FLAG = 1;
  private static final int HEADER_BYTES = 6;
  private static final int MAX_LAYOUTS = Threshold.of(8);

  private final long[] ids;
  private final Layout[] layouts = new Layout[MAX_LAYOUTS];
  private int layoutCount;
  private int nextLayout;

  private Layout layout;
  private byte[] bytes = {};
  private int endsOffset;
  private int valuesOffset;
  private int limit;

  /** The column layout of all rows with the same header. */
  public static final class Layout {
    private final byte[] header;
    private final boolean big;
    private final int count;
    private final int[] valueIndexes;

    /** The header as 8-byte words. The last word overlaps the previous word. */
    private final long[] words;

    /** The significant bits of the last word, for a header shorter than 8 bytes. */
    private final long mask;

    private Layout(byte[] header, boolean big, int count, int[] valueIndexes) {
      this.header = header;
      this.big = big;
      this.count = count;
      this.valueIndexes = valueIndexes;
      this.words = new long[header.length / Long.BYTES + 1];
      byte[] padded = Arrays.copyOf(header, Math.max(header.length, Long.BYTES));
      for (int i = 0; i < words.length; i++) {
        int pos = Math.min(i * Long.BYTES, padded.length - Long.BYTES);
        words[i] = Long.reverseBytes(Numbers.getLong(padded, pos));
      }
      int paddingBytes = padded.length - header.length;
      this.mask = -1L >>> paddingBytes * Byte.SIZE;
    }

    boolean isBig() {
      return big;
    }

    /** The position of the end offsets in a row. */
    int endsOffset() {
      return header.length;
    }

    int valuesOffset() {
      return header.length + count * (big ? Integer.BYTES : Short.BYTES);
    }

    /**
     * Whether an off-heap row starts with this header and is long enough for its offsets. Always
     * false for a row shorter than 8 bytes.
     */
    public boolean matches(long row, int length) {
      if (length < Math.max(Long.BYTES, valuesOffset())) {
        return false;
      }
      int last = words.length - 1;
      long lastWord = OffHeap.getLong(row + Math.max(0, header.length - Long.BYTES));
      if (((lastWord ^ words[last]) & mask) != 0) {
        return false;
      }
      for (int i = 0; i < last; i++) {
        if (OffHeap.getLong(row + (long) i * Long.BYTES) != words[i]) {
          return false;
        }
      }
      return true;
    }

    /** The index of the column's value, {@link #NULL} or {@link #MISSING}. */
    public int valueIndex(int column) {
      return valueIndexes[column];
    }

    private boolean matches(byte[] bytes, int from, int to) {
      int last = header.length - Long.BYTES;
      if (to - from < header.length || last < 0) {
        return last < 0 && startsWith(bytes, from, to);
      }
      for (int i = 0; i < last; i += Long.BYTES) {
        if (Numbers.getLong(bytes, from + i) != Numbers.getLong(header, i)) {
          return false;
        }
      }
      return Numbers.getLong(bytes, from + last) == Numbers.getLong(header, last);
    }

    private boolean startsWith(byte[] bytes, int from, int to) {
      return to - from >= header.length
          && Arrays.equals(bytes, from, from + header.length, header, 0, header.length);
    }
  }

  /**
   * @param ids the IDs of the columns to locate; other methods take an index into this array
   */
  public PackedRow(long[] ids) {
    this.ids = ids.clone();
    this.layout = new Layout(new byte[] {0}, false, 0, new int[ids.length]);
  }

  /** Returns the layout of the most recent row. */
  public Layout layout() {
    return layout;
  }

  /** Opens the row in {@code row[from, to)}. */
  public void open(byte[] row, int from, int to) {
    open(layoutOf(row, from, to), row, from, to);
  }

  /** Returns the layout of the row in {@code row[from, to)}. */
  public Layout layoutOf(byte[] row, int from, int to) {
    if (!layout.matches(row, from, to)) {
      layout = findLayout(row, from, to);
    }
    return layout;
  }

  /** Returns the layout of an off-heap row. */
  public Layout layoutOf(long row, int length) {
    if (!layout.matches(row, length)) {
      layout = findLayout(row, length);
    }
    return layout;
  }

  private Layout findLayout(long row, int length) {
    for (int i = 0; i < layoutCount; i++) {
      if (layouts[i].matches(row, length)) {
        return layouts[i];
      }
    }
    return findLayout(OffHeap.toArray(row, length), 0, length);
  }

  /** Opens a row whose layout is known. */
  public void open(Layout rowLayout, byte[] row, int from, int to) {
    layout = rowLayout;
    bytes = row;
    limit = to;
    endsOffset = from + layout.header.length;
    valuesOffset = endsOffset + layout.count * (layout.big ? Integer.BYTES : Short.BYTES);
    if (valuesOffset > to) {
      throw corrupt("truncated before its values");
    }
  }

  private Layout findLayout(byte[] row, int from, int to) {
    for (int i = 0; i < layoutCount; i++) {
      if (layouts[i].matches(row, from, to)) {
        return layouts[i];
      }
    }
    Layout parsed = parse(row, from, to);
    layouts[nextLayout] = parsed;
    nextLayout = (nextLayout + 1) % MAX_LAYOUTS;
    layoutCount = Math.max(layoutCount, nextLayout == 0 ? MAX_LAYOUTS : nextLayout);
    return parsed;
  }

  private Layout parse(byte[] row, int from, int to) {
    if (to - from < HEADER_BYTES || (row[from] & 0xff) != VERSION) {
      throw corrupt("missing header");
    }
    boolean big = (row[from + 1] & BIG_FLAG) != 0;
    int idBytes = big ? Integer.BYTES : 1;
    int count = PackedValues.unsignedShort(row, from + 2);
    int nulls = PackedValues.unsignedShort(row, from + 4);
    int length = HEADER_BYTES + (count + nulls) * idBytes;
    if (to - from < length) {
      throw corrupt("truncated in its column IDs");
    }
    int[] valueIndexes = new int[ids.length];
    int first = from + HEADER_BYTES;
    for (int i = 0; i < ids.length; i++) {
      valueIndexes[i] = search(row, first, count, big, ids[i]);
      if (valueIndexes[i] == MISSING
          && search(row, first + count * idBytes, nulls, big, ids[i]) != MISSING) {
        valueIndexes[i] = NULL;
      }
    }
    return new Layout(Arrays.copyOfRange(row, from, from + length), big, count, valueIndexes);
  }

  private static int search(byte[] row, int from, int count, boolean big, long id) {
    int low = 0;
    int high = count - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      long middleId =
          big
              ? Integer.toUnsignedLong(PackedValues.intAt(row, from + middle * Integer.BYTES))
              : row[from + middle] & 0xff;
      if (middleId == id) {
        return middle;
      }
      if (middleId < id) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return MISSING;
  }

  /** The index of the column's value, {@link #NULL} or {@link #MISSING}. */
  public int valueIndex(int column) {
    return layout.valueIndex(column);
  }

  /** The start of a value in the opened array. */
  public int start(int valueIndex) {
    return valueIndex == 0 ? valuesOffset : end(valueIndex - 1);
  }

  public int end(int valueIndex) {
    int end =
        layout.big
            ? PackedValues.intAt(bytes, endsOffset + valueIndex * Integer.BYTES)
            : PackedValues.unsignedShort(bytes, endsOffset + valueIndex * Short.BYTES);
    if (end < 0 || end > limit - valuesOffset) {
      throw corrupt("a value extends past the end of the row");
    }
    return valuesOffset + end;
  }

  static CorruptionException corrupt(String reason) {
    return new CorruptionException(ErrorCodes.CODEC_IO, "corrupt row data: " + reason);
  }
}
