package io.rutile.coprocessor.type;

import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.memory.QueryMemory;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.SortedMap;

/** Builds JSON arrays and objects by copying their values. */
public final class JsonBuilder {
  /** MySQL's ER_JSON_KEY_TOO_BIG. */
  private static final int KEY_TOO_LONG = 3151;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  /** The document being built. It starts with the type byte, which offsets do not count. */
  private final byte[] document;

  private int entryPos;
  private int valuePos;

  private JsonBuilder(int type, int count, long size, int firstValue) {
    if (size >= Integer.MAX_VALUE - 8) {
      throw new EvalException(EvalException.UNKNOWN, "A JSON document is too large");
    }
    QueryMemory.reserveScratch(2 * size); // Doubled, because callers copy the document once more.
    document = new byte[1 + (int) size];
    document[0] = (byte) type;
    INT.set(document, 1, count);
    INT.set(document, 1 + Integer.BYTES, (int) size);
    entryPos = 1 + Json.HEADER_BYTES;
    valuePos = 1 + firstValue;
  }

  public static Json array(Collection<Json> elements) {
    long tables = Json.HEADER_BYTES + (long) elements.size() * Json.VALUE_ENTRY_BYTES;
    long size = tables + valuesLength(elements);
    JsonBuilder builder =
        new JsonBuilder(Json.Type.ARRAY.code(), elements.size(), size, (int) tables);
    for (Json element : elements) {
      builder.writeValue(element);
    }
    return Json.wrap(builder.document);
  }

  /** Builds an object from members whose keys are UTF-8, in unsigned byte order. */
  public static Json object(SortedMap<byte[], Json> members) {
    int entry = Json.KEY_ENTRY_BYTES + Json.VALUE_ENTRY_BYTES;
    long tables = Json.HEADER_BYTES + (long) members.size() * entry;
    long keysEnd = tables;
    for (byte[] key : members.keySet()) {
      keysEnd += key.length;
      if (key.length > Json.MAX_KEY_BYTES) {
        throw new EvalException(
            KEY_TOO_LONG, "The JSON object contains a key name that is too long.");
      }
    }
    long size = keysEnd + valuesLength(members.values());
    JsonBuilder builder =
        new JsonBuilder(Json.Type.OBJECT.code(), members.size(), size, (int) keysEnd);
    int keyPos = 1 + (int) tables;
    for (byte[] key : members.keySet()) {
      keyPos = builder.writeKey(key, keyPos);
    }
    for (Json value : members.values()) {
      builder.writeValue(value);
    }
    return Json.wrap(builder.document);
  }

  private static long valuesLength(Collection<Json> values) {
    long length = 0;
    for (Json value : values) {
      length += value.type() == Json.Type.LITERAL ? 0 : value.valueLength();
    }
    return length;
  }

  private int writeKey(byte[] key, int keyPos) {
    INT.set(document, entryPos, keyPos - 1);
    document[entryPos + Integer.BYTES] = (byte) key.length;
    document[entryPos + Integer.BYTES + 1] = (byte) (key.length >> 8);
    entryPos += Json.KEY_ENTRY_BYTES;
    System.arraycopy(key, 0, document, keyPos, key.length);
    return keyPos + key.length;
  }

  private void writeValue(Json value) {
    document[entryPos] = (byte) value.type().code();
    if (value.type() == Json.Type.LITERAL) {
      value.copyValue(document, entryPos + 1);
    } else {
      INT.set(document, entryPos + 1, valuePos - 1);
      value.copyValue(document, valuePos);
      valuePos += value.valueLength();
    }
    entryPos += Json.VALUE_ENTRY_BYTES;
  }
}
