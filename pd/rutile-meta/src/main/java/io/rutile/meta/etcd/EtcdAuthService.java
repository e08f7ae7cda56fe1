package io.rutile.meta.etcd;

import io.grpc.stub.StreamObserver;
import io.rutile.proto.etcdserverpb.AuthGrpc;
import io.rutile.proto.etcdserverpb.AuthStatusRequest;
import io.rutile.proto.etcdserverpb.AuthStatusResponse;
import io.rutile.proto.etcdserverpb.AuthenticateRequest;
import io.rutile.proto.etcdserverpb.AuthenticateResponse;

/**
 * {@code etcdserverpb.Auth}, which reports that authentication is disabled. Clients are
 * authenticated by their certificates.
 */
public final class EtcdAuthService extends AuthGrpc.AuthImplBase {
  private final EtcdNode node;

  public EtcdAuthService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> out) {
    EtcdNode.reply(
        out,
        () -> AuthStatusResponse.newBuilder().setHeader(node.header()).setEnabled(false).build());
  }

  @Override
  public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> out) {
    out.onError(EtcdNode.failedPrecondition("authentication is not enabled"));
  }
}
