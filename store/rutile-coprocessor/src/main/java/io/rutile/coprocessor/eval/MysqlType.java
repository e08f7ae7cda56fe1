package io.rutile.coprocessor.eval;

/** The type codes and column flags of MySQL's protocol. */
public final class MysqlType {
  public static final int DECIMAL = 0;
  public static final int TINY = 1;
  public static final int SHORT = 2;
  public static final int LONG = 3;
  public static final int FLOAT = 4;
  public static final int DOUBLE = 5;
  public static final int NULL = 6;
  public static final int TIMESTAMP = 7;
  public static final int LONG_LONG = 8;
  public static final int INT24 = 9;
  public static final int DATE = 10;
  public static final int DURATION = 11;
  public static final int DATETIME = 12;
  public static final int YEAR = 13;
  public static final int NEW_DATE = 14;
  public static final int VARCHAR = 15;
  public static final int BIT = 16;
  public static final int VECTOR = 225;
  public static final int JSON = 245;
  public static final int NEW_DECIMAL = 246;
  public static final int ENUM = 247;
  public static final int SET = 248;
  public static final int TINY_BLOB = 249;
  public static final int MEDIUM_BLOB = 250;
  public static final int LONG_BLOB = 251;
  public static final int BLOB = 252;
  public static final int VAR_STRING = 253;
  public static final int STRING = 254;
  public static final int GEOMETRY = 255;

  public static final int NOT_NULL_FLAG = 1;
  public static final int UNSIGNED_FLAG = 1 << 5;
  public static final int PARSE_TO_JSON_FLAG = 1 << 18;
  public static final int IS_BOOLEAN_FLAG = 1 << 19;

  private MysqlType() {}

  /** The type's name in messages. */
  public static String name(int tp) {
    return switch (tp) {
      case TINY -> "Tiny";
      case SHORT -> "Short";
      case LONG -> "Long";
      case FLOAT -> "Float";
      case DOUBLE -> "Double";
      case NULL -> "Null";
      case TIMESTAMP -> "Timestamp";
      case LONG_LONG -> "LongLong";
      case INT24 -> "Int24";
      case DATE -> "Date";
      case DURATION -> "Duration";
      case DATETIME -> "DateTime";
      case YEAR -> "Year";
      case NEW_DATE -> "NewDate";
      case VARCHAR -> "VarChar";
      case BIT -> "Bit";
      case VECTOR -> "TiDbVectorFloat32";
      case JSON -> "Json";
      case NEW_DECIMAL -> "NewDecimal";
      case ENUM -> "Enum";
      case SET -> "Set";
      case TINY_BLOB -> "TinyBlob";
      case MEDIUM_BLOB -> "MediumBlob";
      case LONG_BLOB -> "LongBlob";
      case BLOB -> "Blob";
      case VAR_STRING -> "VarString";
      case STRING -> "String";
      case GEOMETRY -> "Geometry";
      default -> "Unspecified";
    };
  }

  /** Whether {@link #evalType} supports the type. */
  public static boolean hasEvalType(int tp) {
    return switch (tp) {
      case DECIMAL, NEW_DATE, SET, GEOMETRY -> false;
      case VECTOR -> true;
      default -> (tp > DECIMAL && tp <= BIT) || (tp >= JSON && tp < GEOMETRY);
    };
  }

  /** Throws {@link PlanException} if the type cannot be evaluated. */
  public static EvalType evalType(int tp) {
    return switch (tp) {
      case TINY, SHORT, INT24, LONG, LONG_LONG, YEAR, BIT -> EvalType.INT;
      case FLOAT, DOUBLE -> EvalType.REAL;
      case TIMESTAMP, DATE, DATETIME -> EvalType.DATETIME;
      case DURATION -> EvalType.DURATION;
      case JSON -> EvalType.JSON;
      case NEW_DECIMAL -> EvalType.DECIMAL;
      case VECTOR -> EvalType.VECTOR;
      case ENUM -> EvalType.ENUM;
      case VARCHAR, TINY_BLOB, MEDIUM_BLOB, LONG_BLOB, BLOB, VAR_STRING, STRING, NULL ->
          EvalType.BYTES;
      default -> throw new PlanException("Unsupported type: " + name(tp));
    };
  }
}
