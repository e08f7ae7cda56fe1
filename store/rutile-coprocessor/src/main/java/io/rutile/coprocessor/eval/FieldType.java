package io.rutile.coprocessor.eval;

import java.util.List;

/**
 * A column's or an expression's MySQL type.
 *
 * @param tp the type's number in MySQL's protocol, see {@link MysqlType}
 * @param flag bits of {@link MysqlType}
 * @param flen length for display, -1 when unknown
 * @param decimal digits of the fraction, -1 when unknown
 * @param collate the collation's number; negative ones pad and compare as TiDB's new collations
 * @param elems names of an ENUM's or a SET's elements
 */
public record FieldType(
    int tp, int flag, int flen, int decimal, int collate, String charset, List<String> elems) {
  /** As a request states it. */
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

  /** The same in another character set, if one is named. */
  public FieldType withCharset(String name) {
    return name.isEmpty() || name.equals(charset)
        ? this
        : new FieldType(tp, flag, flen, decimal, collate, name, elems);
  }

  public boolean isUnsigned() {
    return (flag & MysqlType.UNSIGNED_FLAG) != 0;
  }

  /** Whether its values can be calculated with, and not only be passed on. */
  public boolean hasEvalType() {
    return MysqlType.hasEvalType(tp);
  }

  /** Fails with {@link PlanException} for a type that has no values here. */
  public EvalType evalType() {
    return MysqlType.evalType(tp);
  }
}
