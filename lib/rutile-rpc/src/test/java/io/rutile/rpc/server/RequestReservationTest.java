package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.rutile.base.memory.MemoryQuota;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RequestReservationTest {
  private final MemoryQuota quota = new MemoryQuota(1000);
  private final RequestReservation call = new RequestReservation(quota);

  @BeforeEach
  void reserve() {
    quota.charge(100);
    call.add(100);
  }

  @Test
  void isChargedAgainIfHandlerStartsAfterCallHasEnded() {
    call.release();
    quota.charge(50);
    call.add(50);
    assertThat(quota.usedBytes()).isZero();
    call.retain();
    assertThat(quota.usedBytes()).isEqualTo(150);
    call.release();
    assertThat(quota.usedBytes()).isZero();
  }

  @Test
  void taskHoldsReservationUntilItCompletesOrFails() {
    List<Runnable> queue = new ArrayList<>();
    submit(
        queue::add,
        () -> {
          throw new IllegalStateException();
        });
    call.release();
    assertThat(quota.usedBytes()).isEqualTo(100);
    assertThatThrownBy(queue.getFirst()::run).isInstanceOf(IllegalStateException.class);
    assertThat(quota.usedBytes()).isZero();
  }

  @Test
  void rejectedTaskReleasesReservation() {
    Executor closed =
        _ -> {
          throw new RejectedExecutionException();
        };
    assertThatThrownBy(() -> submit(closed, () -> {}))
        .isInstanceOf(RejectedExecutionException.class);
    call.release();
    assertThat(quota.usedBytes()).isZero();
  }

  private void submit(Executor executor, Runnable task) {
    Context.ROOT
        .withValue(RequestReservation.KEY, call)
        .run(() -> RequestReservation.retaining(executor).execute(task));
  }
}
