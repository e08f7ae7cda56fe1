package io.rutile.coprocessor.expr;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import org.junit.jupiter.api.Test;

class CastChoiceTest {
  @Test
  void typesOverrideTheSignature() {
    assertThat(selectCast(ScalarFuncSig.CastStringAsString, MysqlType.BIT, MysqlType.VARCHAR))
        .as("TiDB casts a BIT column by this name")
        .isEqualTo(ScalarFuncSig.CastIntAsString);
    assertThat(selectCast(ScalarFuncSig.CastIntAsInt, MysqlType.JSON, MysqlType.NEW_DECIMAL))
        .isEqualTo(ScalarFuncSig.CastJsonAsDecimal);
  }

  @Test
  void enumCastsAndOtherFunctionsKeepTheirSignature() {
    assertThat(selectCast(ScalarFuncSig.CastStringAsInt, MysqlType.ENUM, MysqlType.LONG_LONG))
        .isEqualTo(ScalarFuncSig.CastStringAsInt);
    assertThat(selectCast(ScalarFuncSig.Length, MysqlType.BIT, MysqlType.LONG_LONG))
        .isEqualTo(ScalarFuncSig.Length);
  }

  private static ScalarFuncSig selectCast(ScalarFuncSig name, int from, int to) {
    return CastChoice.of(name, type(to), List.of(new Expression.Reference(type(from), 0)));
  }

  private static FieldType type(int tp) {
    return new FieldType(tp, 0, -1, 0, 63, "binary", List.of());
  }
}
