package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compare-and-swap of raw keys, in every API version. */
class RawCompareAndSwapTest extends RawKvCases {
  @ParameterizedTest
  @EnumSource(names = {"V1", "V1TTL", "V2"})
  void r11AndR12SwapsOnlyIfThePreviousValueMatches(APIVersion apiVersion) {
    open(apiVersion);
    RawCASResponse created = run(cas("k", "1").setPreviousNotExist(true));
    assertThat(created.getSucceed()).isTrue();
    assertThat(created.getPreviousNotExist()).isTrue();
    RawCASResponse mismatched = run(cas("k", "2").setPreviousNotExist(true));
    assertThat(mismatched.getSucceed()).isFalse();
    assertThat(mismatched.getPreviousNotExist()).isFalse();
    assertThat(mismatched.getPreviousValue()).isEqualTo(bytes("1"));
    RawCASRequest.Builder removal = cas("k", "").setPreviousValue(bytes("1")).setDelete(true);
    assertThat(run(removal).getSucceed()).isTrue();
    assertThat(value("k")).isNull();
    RawCASResponse late = run(removal);
    assertThat(late.getSucceed()).isFalse();
    assertThat(late.getPreviousNotExist()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"V1", "V2"})
  void r13ConcurrentIncrementsLoseNothing(APIVersion apiVersion) throws InterruptedException {
    open(apiVersion);
    put("n", "0");
    AtomicInteger successes = new AtomicInteger();
    List<Thread> clients = new ArrayList<>();
    for (int c = 0; c < 8; c++) {
      clients.add(
          Thread.ofPlatform()
              .start(() -> {
                for (int i = 0; i < 50; i++) {
                  int current = Integer.parseInt(value("n"));
                  RawCASResponse response =
                      run(cas("n", "" + (current + 1)).setPreviousValue(bytes("" + current)));
                  if (response.getSucceed()) {
                    successes.incrementAndGet();
                  }
                }
              }));
    }
    for (Thread client : clients) {
      client.join();
    }
    assertThat(Integer.parseInt(value("n"))).isEqualTo(successes.get());
    assertThat(successes.get()).isPositive();
  }

  @Test
  void compareAndSwapsOfOneKeyRunOneAfterTheOther() {
    put("k", "1");
    store.raftKv().holdProposals();
    var first = raw().compareAndSwap(cas("k", "2").setPreviousValue(bytes("1")).build());
    var second = raw().compareAndSwap(cas("k", "3").setPreviousValue(bytes("2")).build());
    while (store.raftKv().heldProposals() == 0) {
      Thread.onSpinWait();
    }
    assertThat(second.toCompletableFuture()).isNotDone();
    store.raftKv().releaseProposals();
    assertThat(await(first).getSucceed()).isTrue();
    assertThat(await(second).getSucceed()).isTrue();
    assertThat(value("k")).isEqualTo("3");
  }
}
