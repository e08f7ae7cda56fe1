package io.rutile.rpc.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.testing.Seeds;
import io.rutile.proto.accesspb.Grant;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.accesspb.Role;
import io.rutile.proto.accesspb.Rule;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AccessPolicyTest {
  private static final byte[] EDGE_BYTES = {0, 1, (byte) 0xFE, (byte) 0xFF};

  private final AccessPolicy policy =
      new AccessPolicy(
          Policy.newBuilder()
              .setEnabled(true)
              .addRules(Rule.newBuilder().setName("store").setRole(Role.CLUSTER))
              .addRules(Rule.newBuilder().setName("future").setRoleValue(99))
              .addRules(
                  Rule.newBuilder()
                      .setName("shop")
                      .addGrants(
                          Grant.newBuilder()
                              .setKeyspace("shop")
                              .setKeyspaceId(0x1FF)
                              .setPrefix(ByteString.copyFromUtf8("p"))))
              .build());

  @Test
  void aKeyspaceGrantCoversItsRawAndTransactionalKeys() {
    KeySet readable = policy.privilegesOf("shop").readable();
    assertThat(readable.ranges())
        .map(range -> Bytes.hex(range.start()) + "-" + Bytes.hex(range.end()))
        .containsExactly("720001FF70-720001FF71", "780001FF70-780001FF71");
    assertThat(policy.privilegesOf("shop").writable().ranges()).isEmpty();
  }

  @Test
  void unknownNamesAndRolesHaveNoRights() {
    assertThat(Stream.of("", "sho", "shop2", "future"))
        .noneMatch(name -> policy.privilegesOf(name).has(Right.CLIENT));
  }

  @Test
  void onlyServersCanActOnBehalfOfOtherCallers() {
    assertThat(policy.principal(List.of("shop", "store", "store"))).isEqualTo("shop");
    assertThat(policy.principal(List.of("store", "shop", "store"))).isEqualTo("shop");
    String header = CallerChain.append(CallerChain.append(null, "store,é"), "store");
    assertThat(policy.principal(CallerChain.parse(header))).isEqualTo("store,é");
  }

  @Test
  void aServerWithoutAPolicyAllowsOnlyHealthChecks() {
    AccessControl control = new AccessControl(Clock.system(), RequestFilter.REJECT_ALL);
    Caller caller = control.caller(List.of("store"));
    caller.require(Right.ANYONE, "health");
    assertThatExceptionOfType(AccessDeniedException.class)
        .isThrownBy(() -> caller.require(Right.CLIENT, "metrics"))
        .satisfies(denial -> assertThat(denial.httpStatus()).isEqualTo(503));

    control.update(Policy.getDefaultInstance());
    assertThat(caller.privileges().has(Right.CLUSTER)).isTrue();
  }

  @Seeds(1)
  void aKeySetHasExactlyTheKeysOfItsPrefixes(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int round = 0; round < 2_000; round++) {
      List<byte[]> prefixes = Stream.generate(() -> key(random)).limit(random.nextInt(5)).toList();
      KeySet set = KeySet.of(prefixes.stream().map(KeyRange::withPrefix).toList());
      byte[] key = Bytes.concat(key(random), key(random));
      boolean granted = prefixes.stream().anyMatch(prefix -> Bytes.startsWith(key, prefix));
      assertThat(set.contains(key)).as("round %d", round).isEqualTo(granted);
      assertThat(set.contains(KeyRange.withPrefix(key)) || !granted).isTrue();
      assertThat(set.contains(new KeyRange(key, Bytes.next(key)))).isEqualTo(granted);
    }
  }

  private static byte[] key(SplittableRandom random) {
    byte[] key = new byte[random.nextInt(1, 3)];
    for (int i = 0; i < key.length; i++) {
      key[i] = EDGE_BYTES[random.nextInt(EDGE_BYTES.length)];
    }
    return key;
  }
}
