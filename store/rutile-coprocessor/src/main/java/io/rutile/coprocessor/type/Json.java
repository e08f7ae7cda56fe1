package io.rutile.coprocessor.type;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.memory.QueryMemory;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A view of a value in TiDB's binary JSON format. The underlying array must not change. The format
 * is MySQL's, with 32-bit offsets everywhere:
 *
 * <pre>
 * document = type (1 byte) value
 * object   = count (4) size (4) {key offset (4), key length (2)}* {type, offset}* keys values
 * array    = count (4) size (4) {type (1), offset (4)}* values
 * literal  = 0 null, 1 true, 2 false; in arrays and objects it is inlined instead of the offset
 * string   = length (varint) UTF-8
 * opaque   = MySQL type (1) length (varint) bytes
 * </pre>
 *
 * Numbers are little-endian, offsets are relative to the containing value, and keys are sorted
 * bytewise.
 *
 * <p>Reading arbitrary bytes terminates quickly, with a value or a {@link CorruptionException}: a
 * child must be inside its parent and after the parent's tables, {@link Members} rejects
 * overlapping children, and a view tracks its depth.
 */
public final class Json implements Comparable<Json> {
  /** The approximate heap size of one value in a list. */
  private static final int OBJECT_BYTES = 64;

  /** The type of a value, with its type byte. */
  public enum Type {
    OBJECT(0x01),
    ARRAY(0x03),
    /** null, true or false. */
    LITERAL(0x04),
    INTEGER(0x09),
    UNSIGNED(0x0A),
    DOUBLE(0x0B),
    STRING(0x0C),
    /** The bytes of a MySQL type that JSON cannot represent. */
    OPAQUE(0x0D),
    DATE(0x0E),
    DATETIME(0x0F),
    TIMESTAMP(0x10),
    TIME(0x11);

    private static final @Nullable Type[] BY_CODE = new Type[0x12];

    static {
      for (Type type : values()) {
        BY_CODE[type.code] = type;
      }
    }

    private final int code;

    Type(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }

    static Type of(byte code) {
      Type type = code >= 0 && code < BY_CODE.length ? BY_CODE[code] : null;
      if (type == null) {
        throw corrupt("type " + (code & 0xFF) + " is unknown");
      }
      return type;
    }
  }

  /** Deeper documents are rejected, because traversal is recursive. MySQL allows 100. */
  public static final int MAX_DEPTH = 1000;

  static final int NULL_LITERAL = 0;
  static final int TRUE_LITERAL = 1;
  static final int FALSE_LITERAL = 2;
  static final int HEADER_BYTES = 8;
  static final int KEY_ENTRY_BYTES = 6;
  static final int VALUE_ENTRY_BYTES = 5;
  static final int MAX_KEY_BYTES = 0xFFFF;

  /** MySQL's ER_JSON_DOCUMENT_TOO_DEEP. */
  private static final int TOO_DEEP = 3157;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  /** JSON's null, which is not SQL's NULL. */
  public static final Json NULL = literal(NULL_LITERAL);

  private static final Json TRUE = literal(TRUE_LITERAL);
  private static final Json FALSE = literal(FALSE_LITERAL);

  private final Type type;
  private final byte[] data;
  private final int start;
  private final int end;
  private final int depth;

  private Json(Type type, byte[] data, int start, int end, int depth) {
    if (depth > MAX_DEPTH) {
      throw new EvalException(TOO_DEEP, "The JSON document exceeds the maximum depth.");
    }
    this.type = type;
    this.data = data;
    this.start = start;
    this.end = end;
    this.depth = depth;
  }

  /** The document in {@code data[from, to)}. */
  public static Json of(byte[] data, int from, int to) {
    if (from >= to) {
      throw corrupt("the document is empty");
    }
    Type type = Type.of(data[from]);
    return new Json(type, data, from + 1, valueEnd(type, data, from + 1, to), 1);
  }

  /** Wraps a newly built document without validating it. */
  static Json wrap(byte[] document) {
    return new Json(Type.of(document[0]), document, 1, document.length, 1);
  }

  /** Parses JSON text. Throws {@link EvalException} if it is not valid JSON or UTF-8. */
  public static Json parse(byte[] text) {
    return new JsonParser(requireUtf8(text)).parse();
  }

  /** Whether the text is valid JSON. Throws {@link EvalException} if it is not UTF-8. */
  public static boolean isValid(byte[] text) {
    requireUtf8(text);
    try {
      parse(text);
      return true;
    } catch (EvalException e) {
      return false;
    }
  }

  /** Returns the text. Throws {@link EvalException} if it is not UTF-8. */
  public static byte[] requireUtf8(byte[] text) {
    if (!Utf8.isValid(text, 0, text.length)) {
      throw new EvalException(EvalException.UNKNOWN, "JSON text is not valid UTF-8");
    }
    return text;
  }

  public static Json of(boolean value) {
    return value ? TRUE : FALSE;
  }

  public static Json of(long value) {
    return ofLongBits(Type.INTEGER, value);
  }

  public static Json ofUnsigned(long value) {
    return ofLongBits(Type.UNSIGNED, value);
  }

  public static Json of(double value) {
    return ofLongBits(Type.DOUBLE, Double.doubleToRawLongBits(value));
  }

  /**
   * Wraps a date or time in the chunk encoding.
   *
   * @param type DATE, DATETIME or TIMESTAMP
   */
  public static Json ofTime(Type type, long chunkTime) {
    return ofLongBits(type, chunkTime);
  }

  public static Json ofDuration(long nanos, int fraction) {
    byte[] document = new byte[1 + Long.BYTES + Integer.BYTES];
    document[0] = (byte) Type.TIME.code;
    LONG.set(document, 1, nanos);
    INT.set(document, 1 + Long.BYTES, fraction);
    return wrap(document);
  }

  public static Json ofString(byte[] utf8) {
    return ofString(utf8, 0, utf8.length);
  }

  public static Json ofString(byte[] utf8, int from, int to) {
    ByteWriter out = new ByteWriter(1 + Numbers.varintLength(to - from) + to - from);
    out.writeByte(Type.STRING.code).writeVarint(to - from).write(utf8, from, to - from);
    return wrap(out.toByteArray());
  }

  /** Wraps the bytes of a value of this MySQL type. */
  public static Json ofOpaque(int mysqlType, byte[] bytes) {
    ByteWriter out = new ByteWriter(2 + Numbers.varintLength(bytes.length) + bytes.length);
    out.writeByte(Type.OPAQUE.code).writeByte(mysqlType).writeVarint(bytes.length).write(bytes);
    return wrap(out.toByteArray());
  }

  private static Json ofLongBits(Type type, long value) {
    byte[] document = new byte[1 + Long.BYTES];
    document[0] = (byte) type.code;
    LONG.set(document, 1, value);
    return wrap(document);
  }

  private static Json literal(int value) {
    return wrap(new byte[] {(byte) Type.LITERAL.code, (byte) value});
  }

  public Type type() {
    return type;
  }

  /** The type byte and the value, ready for a column. */
  public byte[] toBytes() {
    if (start == 1 && end == data.length && data[0] == type.code) {
      return data;
    }
    byte[] document = new byte[1 + end - start];
    document[0] = (byte) type.code;
    System.arraycopy(data, start, document, 1, end - start);
    return document;
  }

  /** The length of the value, without its type byte. */
  int valueLength() {
    return end - start;
  }

  void copyValue(byte[] target, int pos) {
    System.arraycopy(data, start, target, pos, end - start);
  }

  /** The value's offset in the backing byte array, which is unique within a document. */
  int position() {
    return start;
  }

  /** Whether the other value, of the same document, is this one or a descendant. */
  boolean encloses(Json other) {
    return start <= other.start && other.end <= end;
  }

  /** Whether this is JSON's null. */
  public boolean isNull() {
    return type == Type.LITERAL && data[start] != TRUE_LITERAL && data[start] != FALSE_LITERAL;
  }

  /** The value of a non-null LITERAL. */
  public boolean booleanValue() {
    return data[start] == TRUE_LITERAL;
  }

  /** The raw value of an INTEGER, UNSIGNED, DATE, DATETIME or TIMESTAMP. */
  public long longValue() {
    return (long) LONG.get(data, start);
  }

  /** The value of a DOUBLE. */
  public double doubleValue() {
    return Double.longBitsToDouble(longValue());
  }

  /** The value of a TIME. */
  public long durationNanos() {
    return longValue();
  }

  /** The fsp of a TIME. */
  public int durationFraction() {
    return (int) INT.get(data, start + Long.BYTES);
  }

  /** The MySQL type of an OPAQUE value. */
  public int opaqueType() {
    return data[start] & 0xFF;
  }

  /** The bytes of a STRING or an OPAQUE value. */
  public byte[] stringBytes() {
    return Arrays.copyOfRange(data, stringStart(), end);
  }

  /** The start of a STRING's or OPAQUE value's bytes, which extend to its end. */
  int stringStart() {
    int pos = type == Type.OPAQUE ? start + 1 : start;
    while (data[pos] < 0) {
      pos++;
    }
    return pos + 1;
  }

  byte[] data() {
    return data;
  }

  int end() {
    return end;
  }

  /** The number of an ARRAY's elements or an OBJECT's members. */
  public int count() {
    return (int) INT.get(data, start);
  }

  /** The element of an ARRAY or the value of an OBJECT's member. */
  Json valueAt(int index) {
    int entry = start + HEADER_BYTES + index * VALUE_ENTRY_BYTES;
    if (type == Type.OBJECT) {
      entry += count() * KEY_ENTRY_BYTES;
    }
    Type valueType = Type.of(data[entry]);
    if (valueType == Type.LITERAL) {
      return new Json(valueType, data, entry + 1, entry + 2, depth + 1);
    }
    int from = resolveOffset((int) INT.get(data, entry + 1));
    return new Json(valueType, data, from, valueEnd(valueType, data, from, end), depth + 1);
  }

  private int keyFrom(int index) {
    return resolveOffset((int) INT.get(data, keyEntry(index)));
  }

  private int keyTo(int index, int from) {
    int entry = keyEntry(index) + Integer.BYTES;
    int length = data[entry] & 0xFF | (data[entry + 1] & 0xFF) << 8;
    if (length > end - from) {
      throw corrupt("a key extends past the end of its object");
    }
    return from + length;
  }

  private int keyEntry(int index) {
    return start + HEADER_BYTES + index * KEY_ENTRY_BYTES;
  }

  /** Resolves an offset, which must point past the key and value entry tables. */
  private int resolveOffset(int offset) {
    if (offset < tablesLength(type, count()) || offset > end - start) {
      throw corrupt("an offset points outside of the values");
    }
    return start + offset;
  }

  /** The value of the member with this key, or null. */
  @Nullable Json find(byte[] key) {
    int low = 0;
    int high = count();
    while (low < high) {
      int middle = (low + high) >>> 1;
      int from = keyFrom(middle);
      int order = Arrays.compareUnsigned(data, from, keyTo(middle, from), key, 0, key.length);
      if (order == 0) {
        return valueAt(middle);
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return null;
  }

  /** Iterates over an ARRAY's elements or an OBJECT's members. */
  Members members() {
    return new Members();
  }

  /**
   * An iterator over children. It requires them to be stored in order without overlap, as every
   * writer does, so a traversal never takes more steps than the document has bytes.
   */
  final class Members {
    private final int count = count();
    private int index = -1;
    private int keyStart;
    private int keyEnd = start;
    private int valueEnd = start;
    private Json value = NULL;

    boolean next() {
      if (++index >= count) {
        return false;
      }
      if (type == Type.OBJECT) {
        keyStart = keyFrom(index);
        if (keyStart < keyEnd) {
          throw corrupt("two keys overlap");
        }
        keyEnd = keyTo(index, keyStart);
      }
      value = valueAt(index);
      if (value.type != Type.LITERAL) {
        if (value.start < valueEnd) {
          throw corrupt("two values overlap");
        }
        valueEnd = value.end;
      }
      return true;
    }

    Json value() {
      return value;
    }

    byte[] key() {
      return Arrays.copyOfRange(data, keyStart, keyEnd);
    }

    int keyStart() {
      return keyStart;
    }

    int keyEnd() {
      return keyEnd;
    }
  }

  /** The nesting depth. A scalar has depth 1. */
  public int depth() {
    if (type != Type.ARRAY && type != Type.OBJECT) {
      return 1;
    }
    int deepest = 0;
    for (Members members = members(); members.next(); ) {
      deepest = Math.max(deepest, members.value().depth());
    }
    return deepest + 1;
  }

  /** Formats as MySQL does, with a space after each comma and colon. Throws on invalid UTF-8. */
  public byte[] text() {
    return JsonPrinter.print(this);
  }

  /** {@link #text()} as a string, for messages. */
  @Override
  public String toString() {
    return new String(text(), StandardCharsets.UTF_8);
  }

  /**
   * Compares as TiKV does, which differs from MySQL in ordering objects by their binary encoding.
   * Numbers that differ by less than 2^-52 are equal, so this is not a total order, and there is no
   * matching {@code equals}.
   */
  @Override
  public int compareTo(Json other) {
    return JsonOrder.compare(this, other);
  }

  /** The end of the value that starts at {@code from}, which must not exceed {@code limit}. */
  private static int valueEnd(Type type, byte[] data, int from, int limit) {
    long length =
        switch (type) {
          case LITERAL -> 1;
          case INTEGER, UNSIGNED, DOUBLE, DATE, DATETIME, TIMESTAMP -> Long.BYTES;
          case TIME -> Long.BYTES + Integer.BYTES;
          case STRING -> stringLength(data, from, limit);
          case OPAQUE -> 1 + stringLength(data, from + 1, limit);
          case ARRAY, OBJECT -> containerLength(type, data, from, limit);
        };
    if (length > limit - from) {
      throw corrupt("a value of type " + type + " is truncated");
    }
    return (int) (from + length);
  }

  /** The size of a string, including its length prefix. */
  private static long stringLength(byte[] data, int from, int limit) {
    long length = 0;
    for (int pos = from; pos < limit && pos < from + Integer.BYTES + 1; pos++) {
      length |= (long) (data[pos] & 0x7F) << (7 * (pos - from));
      if (data[pos] >= 0) {
        return length + pos + 1 - from;
      }
    }
    throw corrupt("a string length is truncated");
  }

  private static long containerLength(Type type, byte[] data, int from, int limit) {
    if (limit - from < HEADER_BYTES) {
      throw corrupt("a value of type " + type + " has no header");
    }
    long count = Integer.toUnsignedLong((int) INT.get(data, from));
    long size = Integer.toUnsignedLong((int) INT.get(data, from + Integer.BYTES));
    if (size < tablesLength(type, count)) {
      throw corrupt("a value of type " + type + " is too small for its " + count + " entries");
    }
    return size;
  }

  private static long tablesLength(Type type, long count) {
    int entry = type == Type.OBJECT ? KEY_ENTRY_BYTES + VALUE_ENTRY_BYTES : VALUE_ENTRY_BYTES;
    return HEADER_BYTES + count * entry;
  }

  private static CorruptionException corrupt(String reason) {
    return new CorruptionException(ErrorCodes.CODEC_IO, "not a binary JSON document: " + reason);
  }

  /** Reserves scratch memory for this many values held as objects at once. */
  static void reserveObjects(long count) {
    QueryMemory.reserveScratch(count * OBJECT_BYTES);
  }
}
