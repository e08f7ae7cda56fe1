package io.rutile.coprocessor.eval;

/** The in-memory representation of a value during evaluation. Several MySQL types can share one. */
public enum EvalType {
  /** A 64-bit integer, signed or unsigned according to the field type. */
  INT,
  REAL,
  DECIMAL,
  /** Text and binary strings. */
  BYTES,
  /** DATE, DATETIME and TIMESTAMP: the packed form of {@code type.Times}. */
  DATETIME,
  /** TIME: the packed form of {@code type.Durations}. */
  DURATION,
  /** TiDB's binary JSON: a type byte and the value. */
  JSON,
  /** Little-endian: the number of dimensions (4 bytes), then a float for each. */
  VECTOR,
  /** The element's number, and its name as bytes. */
  ENUM,
  /** A bitmap of the selected elements, and their names as bytes. */
  SET;

  public boolean hasLongs() {
    return this == INT || this == DATETIME || this == DURATION || this == ENUM || this == SET;
  }

  public boolean hasBytes() {
    return this == BYTES || this == JSON || this == VECTOR || this == ENUM || this == SET;
  }
}
