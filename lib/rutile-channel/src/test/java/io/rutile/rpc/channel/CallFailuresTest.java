package io.rutile.rpc.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class CallFailuresTest {
  @Test
  void onlyNetworkFailuresMeanThatAnAddressIsUnreachable() {
    assertThat(
            List.of(
                Status.UNAVAILABLE.withCause(new UnknownHostException("pd-0")),
                Status.UNAVAILABLE.withCause(new ConnectException("connection timed out")),
                Status.UNAVAILABLE.withCause(new WrongServerException("store ID mismatch")),
                Status.DEADLINE_EXCEEDED))
        .allMatch(status -> CallFailures.isUnreachable(status.asRuntimeException()));
    assertThat(
            List.of(
                Status.UNAVAILABLE.withCause(new SSLHandshakeException("certificate expired")),
                Status.PERMISSION_DENIED,
                Status.RESOURCE_EXHAUSTED,
                Status.CANCELLED.withDescription("no response")))
        .noneMatch(status -> CallFailures.isUnreachable(status.asRuntimeException()));
  }
}
