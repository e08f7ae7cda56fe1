package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.rutile.base.clock.Clock;
import io.rutile.base.testing.Seeds;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.accesspb.Role;
import io.rutile.proto.accesspb.Rule;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.tls.TlsIdentity;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Runs the inherited tests with TLS, and tests access control for the messages that bypass the
 * access interceptor.
 */
class TlsDirectStreamTest extends DirectStreamTest {
  private static final int MESSAGES = 20;
  private static final BytesValue REQUEST = BytesValue.of(ByteString.copyFromUtf8("request"));
  private static final BytesValue NARROWED = BytesValue.of(ByteString.copyFromUtf8("narrowed"));

  @AutoClose private static TlsIdentity identity;
  private final AccessControl access = new AccessControl(Clock.system(), (_, _) -> NARROWED);

  @BeforeAll
  static void createIdentity() throws Exception {
    identity = SelfSigned.identity();
  }

  @Override
  OnePortServer.Builder server() {
    access.update(Policy.getDefaultInstance());
    return super.server().tls(identity).access(access);
  }

  @Override
  NettyChannelBuilder client() {
    return super.client()
        .useTransportSecurity()
        .sslContext(identity.clientContext())
        .overrideAuthority(SelfSigned.NAME);
  }

  /**
   * Sends fewer bursts than the inherited test, because AES is slow without the optimizing
   * compiler.
   */
  @Override
  @Seeds(1)
  void streamsOfMixedSizesShareAConnectionInOrder(long seed) throws Exception {
    runConcurrentStreams(seed, 3);
  }

  @Test
  void unauthorizedCallerDoesNotReachDirectReceiver() throws Exception {
    var call = open(Role.ADMIN, PEER_METHOD);

    assertThatThrownBy(() -> exchange(call, REQUEST)).hasMessageContaining("PERMISSION_DENIED");
    assertThat(receivedDirectly).hasValue(0);
  }

  @Test
  void aTenantTakesTheFastPathIfTheServiceChecksItsKeys() throws Exception {
    exchange(open(Role.TENANT, CLIENT_METHOD), REQUEST);

    assertThat(receivedDirectly).hasValueGreaterThan(MESSAGES / 2);
  }

  @Test
  void noMessageBypassesTheRequestFilter() throws Exception {
    exchange(open(Role.TENANT, FILTERED_METHOD), NARROWED);

    assertThat(receivedDirectly).hasValue(0);
  }

  @Test
  void aRevokedCallerGetsNoFurtherResponse() throws Exception {
    var call = open(Role.CLUSTER, PEER_METHOD);
    exchange(call, REQUEST);
    assertThat(sentDirectly).hasValueGreaterThan(MESSAGES / 2);

    beforeResponse = () -> grant(Role.ADMIN);
    call.write(REQUEST);

    assertThatThrownBy(call::read).hasMessageContaining("PERMISSION_DENIED");
  }

  private BlockingClientCall<BytesValue, BytesValue> open(
      Role role, MethodDescriptor<BytesValue, BytesValue> method) {
    grant(role);
    channel =
        client().flowControlWindow(1 << 20).build(); // A fixed window avoids auto-tuning pings.
    return ClientCalls.blockingBidiStreamingCall(channel, method, CallOptions.DEFAULT);
  }

  private void grant(Role role) {
    access.update(
        Policy.newBuilder()
            .setEnabled(true)
            .addRules(Rule.newBuilder().setName(SelfSigned.NAME).setRole(role))
            .build());
  }

  private static void exchange(BlockingClientCall<BytesValue, BytesValue> call, BytesValue expected)
      throws Exception {
    for (int i = 0; i < MESSAGES; i++) {
      assertThat(call.write(REQUEST)).isTrue();
      assertThat(call.read()).isEqualTo(expected);
    }
  }
}
