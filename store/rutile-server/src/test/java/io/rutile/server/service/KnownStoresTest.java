package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.rpc.channel.ServerTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KnownStoresTest {
  private static final Store A = Store.newBuilder().setAddress("a:1").build();
  private static final Store B = Store.newBuilder().setAddress("b:1").build();

  private final ManualTimers timers = new ManualTimers(0);
  private final List<CompletableFuture<List<Store>>> lookups = new ArrayList<>();
  private final KnownStores stores = new KnownStores(timers, timers, () -> 7, this::lookUp);

  private CompletableFuture<List<Store>> lookUp() {
    lookups.add(new CompletableFuture<>());
    return lookups.getLast();
  }

  @Test
  void aStoreThatJoinsDuringALookupIsFoundByTheNextOne() {
    CompletableFuture<Boolean> first = contains("a:1");
    CompletableFuture<Boolean> joined = contains("b:1");
    lookups.getLast().complete(List.of(A));
    assertThat(first).isCompletedWithValue(true);
    assertThat(joined).isNotDone();
    timers.advanceNanos(KnownStores.LOOKUP_PAUSE_NANOS);
    lookups.getLast().complete(List.of(A, B));
    assertThat(joined).isCompletedWithValue(true);
  }

  @Test
  void anyNumberOfUnknownAddressesShareOneLookup() {
    List<CompletableFuture<Boolean>> results =
        IntStream.range(0, 1000).mapToObj(i -> contains("c:" + i)).toList();
    lookups.getLast().complete(List.of(A));
    timers.advanceNanos(KnownStores.LOOKUP_PAUSE_NANOS);
    lookups.getLast().complete(List.of(A));
    timers.advanceNanos(KnownStores.MAX_AGE_NANOS);
    assertThat(lookups).hasSize(2);
    assertThat(results).allSatisfy(result -> assertThat(result).isCompletedWithValue(false));
  }

  @Test
  void aStoreStaysKnownWhilePdIsDownAndIsForgottenOnceRemoved() {
    CompletableFuture<Boolean> first = contains("a:1");
    lookups.getLast().complete(List.of(A));
    assertThat(first).isCompletedWithValue(true);
    timers.advanceNanos(KnownStores.MAX_AGE_NANOS);
    CompletableFuture<Boolean> unknown = contains("b:1");
    lookups.getLast().completeExceptionally(new IllegalStateException("PD is down"));
    assertThat(unknown).isCompletedExceptionally();
    assertThat(contains("a:1")).isCompletedWithValue(true);

    timers.advanceNanos(KnownStores.LOOKUP_PAUSE_NANOS);
    List<Store> removed = List.of(A.toBuilder().setState(StoreState.Tombstone).build());
    lookups.getLast().complete(removed);
    timers.advanceNanos(KnownStores.LOOKUP_PAUSE_NANOS);
    CompletableFuture<Boolean> last = contains("a:1");
    lookups.getLast().complete(removed);
    assertThat(last).isCompletedWithValue(false);
  }

  @Test
  void reusedAddressResolvesToTheNewerStore() {
    var found = stores.find("a:1");
    lookups
        .getLast()
        .complete(List.of(A.toBuilder().setId(9).build(), A.toBuilder().setId(4).build()));
    assertThat(found.join()).contains(new ServerTarget(7, 9, "a:1"));
  }

  private CompletableFuture<Boolean> contains(String address) {
    return stores.find(address).thenApply(Optional::isPresent);
  }
}
