package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request.CmdCase;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.region.RegionErrors;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Checks the behaviour that is derived from each entry in the command table. */
class CommandsTest {
  private final Commands commands = commands();

  private static Commands commands() {
    Clock clock = Clock.system();
    Storage storage = new FakeStorage().storage();
    return new Commands(
        storage,
        query -> new CompletableFuture<>(),
        new SplitRpc(FakeStorage.store(), APIVersion.V1),
        new RpcMetrics(new MetricRegistry(), clock, new SlowLog(clock)));
  }

  @Test
  void metricNamesMatchTheDashboards() {
    assertThat(commands.all().stream().map(Command::name))
        .contains(
            "kv_get",
            "kv_pessimistic_rollback",
            "kv_txn_heart_beat",
            "kv_prepare_flashback_to_version",
            "mvcc_get_by_start_ts",
            "raw_get_key_ttl",
            "raw_compare_and_swap",
            "coprocessor",
            "split_region");
  }

  @Test
  void everyDataItemOfAFrameHasItsCommand() {
    Set<CmdCase> others =
        EnumSet.of(
            CmdCase.IMPORT,
            CmdCase.GC,
            CmdCase.RAWCOPROCESSOR,
            CmdCase.GETHEALTHFEEDBACK,
            CmdCase.EMPTY,
            CmdCase.CMD_NOT_SET);
    for (CmdCase item : CmdCase.values()) {
      assertThat(commands.of(item) == null).as("%s", item).isEqualTo(others.contains(item));
    }
  }

  @Test
  @SuppressWarnings("unchecked")
  void requestAndResponseUseTheMatchingItemFields() {
    Command<PrewriteRequest, PrewriteResponse> prewrite =
        (Command<PrewriteRequest, PrewriteResponse>) commands.of(CmdCase.PREWRITE);
    Context context = Context.newBuilder().setRegionId(3).build();
    PrewriteRequest request = PrewriteRequest.newBuilder().setContext(context).build();
    PrewriteResponse response = PrewriteResponse.newBuilder().setMinCommitTs(9).build();

    assertThat(prewrite.requestOf(Request.newBuilder().setPrewrite(request).build()))
        .isSameAs(request);
    assertThat(prewrite.contextOf(request)).isSameAs(context);
    assertThat(prewrite.item(response, false))
        .isEqualTo(Response.newBuilder().setPrewrite(response).build());
  }

  @Test
  void undeterminedWritesAreTransportErrorsForOlderClients() {
    assertThat(commands.all())
        .filteredOn(Command::isWrite)
        .isNotEmpty()
        .allSatisfy(CommandsTest::reportsUndeterminedAsATransportError);
  }

  private static <R> void reportsUndeterminedAsATransportError(Command<?, R> write) {
    for (Throwable undetermined :
        List.of(RegionErrors.undeterminedResult("no quorum"), new IllegalStateException("bug"))) {
      assertThat(write.transportError(write.errorResponse(undetermined)))
          .as(write.name())
          .extracting(Status::getCode)
          .isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(write.errorItem(undetermined))
          .as(write.name())
          .isEqualTo(Response.getDefaultInstance());
    }
    assertThat(write.transportError(write.errorResponse(RegionErrors.staleCommand()))).isNull();
  }
}
