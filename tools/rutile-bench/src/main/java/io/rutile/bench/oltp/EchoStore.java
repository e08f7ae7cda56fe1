package io.rutile.bench.oltp;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;

/**
 * A lower bound on a store's cost: a plain gRPC server that returns a canned response of typical
 * size for each request, and acknowledges a write only after a group commit to a file. It has no
 * conflicts and no replicas. Runs as a separate process until its standard input closes.
 */
public final class EchoStore extends TikvGrpc.TikvImplBase {
  private static final int LOG_BYTES = 16 << 20;
  private static final int SUM_BYTES = 64;
  private static final int PAGE_BYTES = 4096;

  private record Write(byte[] bytes, Runnable respond) {}

  private final BlockingQueue<Write> writes = new LinkedBlockingQueue<>();
  private final Table.Row row = Table.Row.random(new SplittableRandom(1), 1000);
  private final ByteString value = row.encode();
  private final ByteString rows =
      ByteString.copyFrom(new byte[RangeQuery.ROWS * (row.c().size() + Long.BYTES)]);
  private final Set<ByteString> sumPlans =
      Table.ALL.stream().map(RangeQuery.SUM::plan).collect(Collectors.toSet());

  private EchoStore() {}

  /** Starts a process that logs writes to this file. Its first line of output is its port. */
  static Process spawn(Path log) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx256m",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dio.netty.leakDetection.level=disabled",
            "-cp",
            System.getProperty("java.class.path"),
            EchoStore.class.getName(),
            log.toString())
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  public static void main(String[] arguments) throws IOException {
    EchoStore store = new EchoStore();
    Path log = Path.of(arguments[0]);
    Thread.ofPlatform().daemon().name("log-writer").start(() -> store.writeLog(log));
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
            .directExecutor()
            .flowControlWindow(ChannelOptions.DEFAULT.windowBytes())
            .addService(store)
            .build()
            .start();
    System.out.println(server.getPort());
    System.in.transferTo(OutputStream.nullOutputStream());
    server.shutdownNow();
  }

  /** Group-commits queued writes by overwriting a preallocated file, as the Raft log does. */
  private void writeLog(Path path) {
    try (FileChannel log =
        FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      while (log.position() < LOG_BYTES) {
        log.write(ByteBuffer.allocate(PAGE_BYTES));
      }
      while (true) {
        List<Write> group = new ArrayList<>(List.of(writes.take()));
        writes.drainTo(group);
        if (log.position() >= LOG_BYTES) {
          log.position(0);
        }
        log.write(
            group.stream().map(write -> ByteBuffer.wrap(write.bytes)).toArray(ByteBuffer[]::new));
        log.force(false);
        group.forEach(write -> write.respond.run());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public StreamObserver<BatchCommandsRequest> batchCommands(
      StreamObserver<BatchCommandsResponse> call) {
    return new StreamObserver<>() {
      @Override
      public void onNext(BatchCommandsRequest batch) {
        BatchCommandsResponse.Builder immediate = BatchCommandsResponse.newBuilder();
        BatchCommandsResponse.Builder afterSync = BatchCommandsResponse.newBuilder();
        ByteString logged = ByteString.EMPTY;
        for (int i = 0; i < batch.getRequestsCount(); i++) {
          Request request = batch.getRequests(i);
          boolean isWrite = request.hasPrewrite() || request.hasCommit();
          (isWrite ? afterSync : immediate)
              .addRequestIds(batch.getRequestIds(i))
              .addResponses(responseFor(request));
          logged = isWrite ? logged.concat(request.toByteString()) : logged;
        }
        if (immediate.getResponsesCount() > 0) {
          send(immediate.build());
        }
        if (!logged.isEmpty()) {
          writes.add(new Write(logged.toByteArray(), () -> send(afterSync.build())));
        }
      }

      private synchronized void send(BatchCommandsResponse responses) {
        call.onNext(responses);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public synchronized void onCompleted() {
        call.onCompleted();
      }
    };
  }

  private Response.Builder responseFor(Request request) {
    Response.Builder response = Response.newBuilder();
    switch (request.getCmdCase()) {
      case GET -> response.getGetBuilder().setValue(value);
      case COPROCESSOR ->
          response
              .getCoprocessorBuilder()
              .setData(
                  sumPlans.contains(request.getCoprocessor().getData())
                      ? rows.substring(0, SUM_BYTES)
                      : rows);
      case PESSIMISTICLOCK ->
          response.getPessimisticLockBuilder().addResultsBuilder().setValue(value);
      case PREWRITE -> {
        PrewriteRequest prewrite = request.getPrewrite();
        response
            .getPrewriteBuilder()
            .setMinCommitTs(prewrite.getMinCommitTs())
            .setOnePcCommitTs(prewrite.getTryOnePc() ? prewrite.getMinCommitTs() : 0);
      }
      case COMMIT -> response.setCommit(CommitResponse.getDefaultInstance());
      default -> throw new IllegalArgumentException("unexpected command " + request.getCmdCase());
    }
    return response;
  }
}
