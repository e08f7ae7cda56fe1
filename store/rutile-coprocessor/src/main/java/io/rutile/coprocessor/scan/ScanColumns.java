package io.rutile.coprocessor.scan;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.ColumnInfo;
import java.util.ArrayList;
import java.util.List;

/** Helpers for the {@code ColumnInfo} of a scan. */
final class ScanColumns {
  /** An ID that matches no column. */
  static final long NONE = -1;

  /** IDs of pseudo-columns, which no row stores. */
  static final long PARTITION_ID = -2;

  static final long PHYSICAL_TABLE_ID = -3;
  static final long COMMIT_TS = -5;

  private static final int BINARY_COLLATION = 63;

  private ScanColumns() {}

  /** Returns the columns' types. A scan specifies no character sets. */
  static List<FieldType> types(List<ColumnInfo> columns) {
    List<FieldType> types = new ArrayList<>(columns.size());
    for (ColumnInfo column : columns) {
      types.add(
          new FieldType(
              column.getTp(),
              column.getFlag(),
              column.getColumnLen(),
              column.getDecimal(),
              column.getCollation(),
              "",
              column.getElemsCount() == 0 ? List.of() : List.copyOf(column.getElemsList())));
    }
    return types;
  }

  static byte[][] defaults(List<ColumnInfo> columns) {
    byte[][] defaults = new byte[columns.size()][];
    for (int i = 0; i < defaults.length; i++) {
      defaults[i] = columns.get(i).getDefaultVal().toByteArray();
    }
    return defaults;
  }

  static long[] ids(List<ColumnInfo> columns) {
    return columns.stream().mapToLong(ColumnInfo::getColumnId).toArray();
  }

  /**
   * Whether keys hold only the sort key of this string type, so that the string or its trailing
   * spaces must be restored from the value.
   */
  static boolean needsRestoring(FieldType type) {
    boolean varchar = type.tp() == MysqlType.VAR_STRING || type.tp() == MysqlType.VARCHAR;
    boolean text =
        varchar
            || switch (type.tp()) {
              case MysqlType.DECIMAL,
                  MysqlType.TINY_BLOB,
                  MysqlType.MEDIUM_BLOB,
                  MysqlType.LONG_BLOB,
                  MysqlType.BLOB,
                  MysqlType.STRING ->
                  true;
              default -> false;
            };
    boolean binary = Math.abs(type.collate()) == BINARY_COLLATION || type.collate() == 47;
    return text && !binary && type.collate() != -309 && (varchar || !sortKeyPreservesText(type));
  }

  /** Whether the sort key equals the string, except for trailing spaces. */
  static boolean sortKeyPreservesText(FieldType type) {
    return switch (type.collate()) {
      case -46, -83, -65, -47, -309 -> true;
      default -> false;
    };
  }
}
