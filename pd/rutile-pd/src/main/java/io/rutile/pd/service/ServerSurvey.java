package io.rutile.pd.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.pd.access.ServerReport;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.pd.member.MemberDirectory;
import io.rutile.proto.accesspb.DescribeRequest;
import io.rutile.proto.accesspb.DescribeResponse;
import io.rutile.proto.accesspb.EnforcerGrpc;
import io.rutile.proto.pdpb.Member;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Asks all PD members and stores, in parallel, whether they enforce the access policy. Blocks. */
public final class ServerSurvey implements Supplier<List<ServerReport>> {
  private static final long TIMEOUT_SECONDS = 5;

  private final LeaderCycle cycle;
  private final MemberDirectory members;
  private final ChannelOptions options;

  public ServerSurvey(LeaderCycle cycle, MemberDirectory members, ChannelOptions options) {
    this.cycle = cycle;
    this.members = members;
    this.options = options;
  }

  @Override
  public List<ServerReport> get() {
    LeaderSession session = cycle.session();
    if (session == null) {
      throw Gate.notLeader();
    }
    // Use new connections, because an existing one may be backing off from a server that is up
    // again.
    try (ChannelPool channels = new ChannelPool(options)) {
      List<CompletableFuture<ServerReport>> reports = new ArrayList<>();
      for (Member member : members.members()) {
        String url = member.getClientUrlsCount() == 0 ? "" : member.getClientUrls(0);
        reports.add(
            query(
                channels,
                "PD member " + member.getName(),
                new ServerTarget(session.clusterId(), 0, url)));
      }
      if (session.isBootstrapped()) {
        for (StoreInfo store : session.cluster().image().storeList()) {
          if (!store.isRemoved()) {
            reports.add(
                query(
                    channels,
                    "store " + store.id(),
                    new ServerTarget(session.clusterId(), store.id(), store.meta().getAddress())));
          }
        }
      }
      return reports.stream().map(CompletableFuture::join).toList();
    }
  }

  private static CompletableFuture<ServerReport> query(
      ChannelPool channels, String server, ServerTarget target) {
    ReportObserver observer = new ReportObserver(server, new CompletableFuture<>());
    EnforcerGrpc.newStub(channels.channel(target))
        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .describe(DescribeRequest.getDefaultInstance(), observer);
    return observer.report;
  }

  private record ReportObserver(String server, CompletableFuture<ServerReport> report)
      implements StreamObserver<DescribeResponse> {
    @Override
    public void onNext(DescribeResponse response) {
      report.complete(
          new ServerReport.Enforcing(
              server,
              response.getName(),
              response.getPolicyVersion(),
              response.getUsedNamesList()));
    }

    @Override
    public void onError(Throwable failure) {
      Status status = Status.fromThrowable(failure);
      String reason =
          status.getCode() == Status.Code.UNIMPLEMENTED
              ? "does not support access control and would stay open to every certificate"
              : "did not respond: " + status.getDescription();
      report.complete(new ServerReport.Unverified(server, reason));
    }

    @Override
    public void onCompleted() {
      report.complete(new ServerReport.Unverified(server, "sent no response"));
    }
  }
}
