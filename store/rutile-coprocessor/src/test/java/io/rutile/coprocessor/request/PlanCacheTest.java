package io.rutile.coprocessor.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.ScalarFuncSig;
import io.rutile.proto.tipb.Selection;
import org.junit.jupiter.api.Test;

class PlanCacheTest {
  private final PlanCache cache =
      new PlanCache(data -> DAGRequest.newBuilder().setTimeZoneNameBytes(data).build());

  @Test
  void equalBytesShareAPlanUntilTheCacheIsFull() {
    Plan first = cache.get(encoded(0, 1000));
    assertThat(cache.get(encoded(0, 1000))).isSameAs(first);
    for (int i = 1; i <= 2 * PlanCache.CAPACITY_BYTES / 1000; i++) {
      assertThat(cache.get(encoded(i, 1000)).query().getTimeZoneNameBytes())
          .isEqualTo(encoded(i, 1000));
    }
    assertThat(cache.get(encoded(0, 1000))).isNotSameAs(first);
  }

  @Test
  void aLargePlanIsNotKept() {
    ByteString large = encoded(0, PlanCache.MAX_PLAN_BYTES + 1);
    assertThat(cache.get(large)).isNotSameAs(cache.get(large));
  }

  @Test
  void planIsShortOnlyIfItsLastRunWasShort() {
    Plan plan = selection(ScalarFuncSig.PlusInt);
    assertThat(plan.isShort()).isFalse();
    plan.onRun(100, 20_000);
    assertThat(plan.isShort()).isTrue();
    plan.onRun(100_000, 20_000);
    assertThat(plan.isShort()).isFalse();
    plan.onRun(1, 1 << 20);
    assertThat(plan.isShort()).isFalse();
  }

  @Test
  void aPlanWithAnExpensiveFunctionIsNeverShort() {
    Plan plan = selection(ScalarFuncSig.RegexpLikeSig);
    plan.onRun(1, 10);
    assertThat(plan.isShort()).isFalse();
  }

  private static Plan selection(ScalarFuncSig inner) {
    Expr.Builder condition = call(ScalarFuncSig.EQInt).addChildren(call(inner));
    return new Plan(
        DAGRequest.newBuilder()
            .addExecutors(Executor.newBuilder().setTp(ExecType.TypeTableScan))
            .addExecutors(
                Executor.newBuilder()
                    .setTp(ExecType.TypeSelection)
                    .setSelection(Selection.newBuilder().addConditions(condition)))
            .build());
  }

  private static Expr.Builder call(ScalarFuncSig function) {
    return Expr.newBuilder().setTp(ExprType.ScalarFunc).setSig(function);
  }

  private static ByteString encoded(int number, int bytes) {
    return ByteString.copyFromUtf8(("%" + bytes + "d").formatted(number));
  }
}
