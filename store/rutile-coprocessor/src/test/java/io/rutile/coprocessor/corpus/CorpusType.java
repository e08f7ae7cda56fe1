package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import java.util.List;

/** Parses the corpus's type notation: {@code decimal(10,2);u}, {@code varchar;coll=-45}. */
record CorpusType(FieldType type, boolean constant) {
  private static final int BINARY = 63;
  private static final int UTF8MB4_BIN = -46;

  static CorpusType parse(String text) {
    String[] items = text.split(";");
    String name = items[0];
    String[] numbers = {};
    int open = name.indexOf('(');
    if (open >= 0) {
      numbers = name.substring(open + 1, name.length() - 1).split(",");
      name = name.substring(0, open);
    }
    Base base = base(name);
    int flen = base.flen;
    int decimal = base.decimal;
    if (numbers.length == 1 && base.fraction) {
      decimal = Integer.parseInt(numbers[0]);
    } else if (numbers.length > 0) {
      flen = Integer.parseInt(numbers[0]);
      decimal =
          numbers.length == 2 ? Integer.parseInt(numbers[1]) : name.equals("decimal") ? 0 : decimal;
    }
    int flag = 0;
    int collate = base.text ? UTF8MB4_BIN : BINARY;
    String charset = base.text ? "utf8mb4" : "binary";
    List<String> elems = List.of();
    boolean constant = false;
    for (int i = 1; i < items.length; i++) {
      String value = items[i].substring(items[i].indexOf('=') + 1);
      switch (items[i].substring(0, Math.max(items[i].indexOf('='), 0))) {
        case "flag" -> flag |= Integer.parseInt(value);
        case "coll" -> collate = Integer.parseInt(value);
        case "cs" -> charset = value;
        case "elems" -> elems = List.of(value.split("\\|"));
        case "" -> {
          flag |= value.equals("u") ? MysqlType.UNSIGNED_FLAG : 0;
          constant |= value.equals("const");
        }
        default -> throw new IllegalArgumentException(text);
      }
    }
    return new CorpusType(
        new FieldType(base.tp, flag, flen, decimal, collate, charset, elems), constant);
  }

  /**
   * @param fraction whether a single number in parentheses is the fsp
   */
  private record Base(int tp, int flen, int decimal, boolean text, boolean fraction) {}

  private static Base base(String name) {
    return switch (name) {
      case "tinyint" -> number(MysqlType.TINY, 4);
      case "smallint" -> number(MysqlType.SHORT, 6);
      case "mediumint" -> number(MysqlType.INT24, 9);
      case "int" -> number(MysqlType.LONG, 11);
      case "bigint" -> number(MysqlType.LONG_LONG, 20);
      case "year" -> number(MysqlType.YEAR, 4);
      case "bit" -> number(MysqlType.BIT, 1);
      case "float" -> new Base(MysqlType.FLOAT, 12, -1, false, false);
      case "double" -> new Base(MysqlType.DOUBLE, 22, -1, false, false);
      case "decimal" -> new Base(MysqlType.NEW_DECIMAL, -1, -1, false, false);
      case "date" -> new Base(MysqlType.DATE, 10, 0, false, true);
      case "datetime" -> new Base(MysqlType.DATETIME, 19, 0, false, true);
      case "timestamp" -> new Base(MysqlType.TIMESTAMP, 19, 0, false, true);
      case "time" -> new Base(MysqlType.DURATION, 10, 0, false, true);
      case "varchar" -> new Base(MysqlType.VARCHAR, -1, -1, true, false);
      case "char" -> new Base(MysqlType.STRING, -1, -1, true, false);
      case "varstring" -> new Base(MysqlType.VAR_STRING, -1, -1, true, false);
      case "text" -> new Base(MysqlType.BLOB, -1, -1, true, false);
      case "varbinary" -> new Base(MysqlType.VARCHAR, -1, -1, false, false);
      case "binary" -> new Base(MysqlType.STRING, -1, -1, false, false);
      case "blob" -> new Base(MysqlType.BLOB, -1, -1, false, false);
      case "json" -> new Base(MysqlType.JSON, -1, 0, false, false);
      case "enum" -> new Base(MysqlType.ENUM, -1, 0, true, false);
      case "set" -> new Base(MysqlType.SET, -1, 0, true, false);
      case "vector" -> new Base(MysqlType.VECTOR, -1, 0, false, false);
      default -> throw new IllegalArgumentException("unknown type " + name);
    };
  }

  private static Base number(int tp, int flen) {
    return new Base(tp, flen, 0, false, false);
  }
}
