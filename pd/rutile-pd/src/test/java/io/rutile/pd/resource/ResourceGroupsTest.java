package io.rutile.pd.resource;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.proto.resourcemanager.TokenBucketRequest;
import org.junit.jupiter.api.Test;

class ResourceGroupsTest {
  @Test
  void defaultGroupsBeyondTheLimitGrantTokensWithoutKeepingAnAccount() {
    ManualClock clock = new ManualClock(0);
    ResourceGroups groups = new ResourceGroups(clock, new MetaKv(new MemoryMetaStore(clock)));
    var request = TokenBucketRequest.newBuilder().setResourceGroupName(ResourceGroups.DEFAULT);
    request.getRuItemsBuilder().addRequestRUBuilder().setValue(5);
    long last = ResourceGroups.MAX_ACCOUNTS;
    for (long keyspace = 0; keyspace <= last; keyspace++) {
      var granted = groups.acquire(keyspace, request.build(), 1, 1_000);
      assertThat(granted.getFirst().getGrantedTokens().getTokens()).isEqualTo(5);
    }
    assertThat(groups.get(last - 1, ResourceGroups.DEFAULT, true).hasRUStats()).isTrue();
    assertThat(groups.get(last, ResourceGroups.DEFAULT, true).hasRUStats()).isFalse();
  }
}
