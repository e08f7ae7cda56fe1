package io.rutile.coprocessor.eval;

import java.util.List;

/**
 * The MySQL type of a column or an expression.
 *
 * @param tp the type code, see {@link MysqlType}
 * @param flag the flags, see {@link MysqlType}
 * @param flen the display length, or -1 if unspecified
 * @param decimal the number of fractional digits, or -1 if unspecified
 * @param collate the collation ID; negative for TiDB's new collation framework
 * @param elems the element names of an ENUM or a SET
 */
public record FieldType(
    int tp, int flag, int flen, int decimal, int collate, String charset, List<String> elems) {
  public static FieldType of(io.rutile.proto.tipb.FieldType type) {
    return new FieldType(
        type.getTp(),
        type.getFlag(),
        type.getFlen(),
        type.getDecimal(),
        type.getCollate(),
        type.getCharset(),
        List.copyOf(type.getElemsList()));
  }

  /** Returns this type with the given character set, unless {@code name} is empty. */
  public FieldType withCharset(String name) {
    return name.isEmpty() || name.equals(charset)
        ? this
        : new FieldType(tp, flag, flen, decimal, collate, name, elems);
  }

  public boolean isUnsigned() {
    return (flag & MysqlType.UNSIGNED_FLAG) != 0;
  }

  /** Whether its values can be evaluated, rather than only passed through. */
  public boolean hasEvalType() {
    return MysqlType.hasEvalType(tp);
  }

  /** Throws {@link PlanException} if the type cannot be evaluated. */
  public EvalType evalType() {
    return MysqlType.evalType(tp);
  }
}
