package io.rutile.coprocessor.eval;

/** How values are kept and calculated with; several MySQL types share one. */
public enum EvalType {
  /** Signed or unsigned 64 bits, as the field type says. */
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
  /** The bits of the chosen elements, and their names as bytes. */
  SET;

  public boolean hasLongs() {
    return this == INT || this == DATETIME || this == DURATION || this == ENUM || this == SET;
  }

  public boolean hasBytes() {
    return this == BYTES || this == JSON || this == VECTOR || this == ENUM || this == SET;
  }
}
