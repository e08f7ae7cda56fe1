package io.rutile.bench.raft;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.KnownLength;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.model.message.RaftMessage;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.raftlog.SegmentRaftLog;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * One of the stores that MicroRaft runs on: a node of every group, one log for all of them, and one
 * stream to each other store. Every node is an actor on virtual threads.
 */
final class MicroRaftStore implements AutoCloseable {
  private static final MethodDescriptor<ByteBuf, ByteBuf> MESSAGES =
      MethodDescriptor.<ByteBuf, ByteBuf>newBuilder()
          .setType(MethodType.CLIENT_STREAMING)
          .setFullMethodName(MethodDescriptor.generateFullMethodName("MicroRaft", "Messages"))
          .setRequestMarshaller(new Bytes())
          .setResponseMarshaller(new Bytes())
          .build();

  private final MicroRaftCodec.Endpoint self;
  private final List<RaftEndpoint> members;
  private final MicroRaftCodec codec;
  private final MicroRaftLog log;
  private final Server server;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final List<Link> links = new ArrayList<>();
  private final List<RaftNode> nodes = new ArrayList<>();

  MicroRaftStore(Path directory, MicroRaftCodec.Endpoint self, List<RaftEndpoint> members)
      throws IOException {
    this.self = self;
    this.members = members;
    this.codec = new MicroRaftCodec(members);
    this.log = new MicroRaftLog(SegmentRaftLog.open(directory, RaftLogConfig.defaults()));
    this.server =
        NettyServerBuilder.forPort(0)
            .directExecutor()
            .addService(
                ServerServiceDefinition.builder("MicroRaft")
                    .addMethod(MESSAGES, ServerCalls.asyncClientStreamingCall(this::receive))
                    .build())
            .build()
            .start();
  }

  int port() {
    return server.getPort();
  }

  /** Makes the nodes of all groups; all stores must have their port by now. */
  void start(int groups, RaftConfig config, List<Integer> ports) {
    for (int port : ports) {
      links.add(new Link(port, codec));
    }
    for (int group = 0; group < groups; group++) {
      nodes.add(
          RaftNode.newBuilder()
              .setGroupId(group)
              .setLocalEndpoint(self)
              .setInitialGroupMembers(members)
              .setConfig(config)
              .setExecutor(new Actor(timer))
              .setTransport(new Links())
              .setStore(log.group(group))
              .setStateMachine(new Counter())
              .build());
    }
    nodes.forEach(RaftNode::start);
  }

  RaftNode node(int group) {
    return nodes.get(group);
  }

  private StreamObserver<ByteBuf> receive(StreamObserver<ByteBuf> answer) {
    return new StreamObserver<>() {
      @Override
      public void onNext(ByteBuf messages) {
        while (messages.isReadable()) {
          RaftMessage message = codec.read(messages);
          nodes.get((Integer) message.getGroupId()).handle(message);
        }
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        answer.onCompleted();
      }
    };
  }

  @Override
  public void close() throws InterruptedException {
    nodes.forEach(node -> node.terminate().join());
    links.forEach(link -> link.channel.shutdownNow());
    server.shutdownNow().awaitTermination();
    timer.shutdownNow();
    log.close();
  }

  private final class Links implements Transport {
    @Override
    public void send(RaftEndpoint target, RaftMessage message) {
      links.get((Integer) target.getId() - 1).send(message);
    }

    @Override
    public boolean isReachable(RaftEndpoint endpoint) {
      return true;
    }
  }

  /** Runs tasks one at a time: the first one that finds nobody at it starts a virtual thread. */
  private static class Serial<T> {
    private final Queue<T> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicInteger count = new AtomicInteger();
    private final Consumer<List<T>> work;

    Serial(Consumer<List<T>> work) {
      this.work = work;
    }

    void add(T task) {
      waiting.add(task);
      if (count.getAndIncrement() == 0) {
        Thread.startVirtualThread(this::run);
      }
    }

    private void run() {
      int left = count.get();
      while (left > 0) {
        List<T> turn = new ArrayList<>(left);
        for (int i = 0; i < left; i++) {
          turn.add(waiting.remove());
        }
        work.accept(turn);
        left = count.addAndGet(-left);
      }
    }
  }

  private static final class Actor extends Serial<Runnable> implements RaftNodeExecutor {
    private final ScheduledExecutorService timer;

    Actor(ScheduledExecutorService timer) {
      super(tasks -> tasks.forEach(Runnable::run));
      this.timer = timer;
    }

    @Override
    public void execute(Runnable task) {
      add(task);
    }

    @Override
    public void submit(Runnable task) {
      add(task);
    }

    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
      if (!timer.isShutdown()) {
        timer.schedule(() -> add(task), delay, unit);
      }
    }
  }

  /** The way to one store. What gathers while a frame is sent makes up the next one. */
  private static final class Link extends Serial<RaftMessage> {
    private final ManagedChannel channel;

    Link(int port, MicroRaftCodec codec) {
      this(
          NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().directExecutor().build(),
          codec);
    }

    private Link(ManagedChannel channel, MicroRaftCodec codec) {
      this(channel, codec, channel.newCall(MESSAGES, CallOptions.DEFAULT));
    }

    private Link(
        ManagedChannel channel, MicroRaftCodec codec, ClientCall<ByteBuf, ByteBuf> stream) {
      super(messages -> {
        ByteBuf frame = Unpooled.buffer(1 << 10);
        messages.forEach(message -> codec.write(message, frame));
        stream.sendMessage(frame);
      });
      this.channel = channel;
      stream.start(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {}
          },
          new Metadata());
    }

    void send(RaftMessage message) {
      add(message);
    }
  }

  /** Counts operations, like {@link CountingEngine}. */
  private static final class Counter implements StateMachine {
    private static final byte[] NOTHING = {};
    private long count;

    @Override
    public Object runOperation(long commitIndex, Object operation) {
      return ++count;
    }

    @Override
    public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
      chunks.accept(NOTHING);
    }

    @Override
    public void installSnapshot(long commitIndex, List<Object> chunks) {}

    @Override
    public Object getNewTermOperation() {
      return NOTHING;
    }
  }

  private static final class Bytes implements MethodDescriptor.Marshaller<ByteBuf> {
    private static final class Frame extends ByteBufInputStream implements KnownLength {
      Frame(ByteBuf frame) {
        super(frame);
      }
    }

    @Override
    public InputStream stream(ByteBuf frame) {
      return new Frame(frame);
    }

    @Override
    public ByteBuf parse(InputStream frame) {
      try {
        return Unpooled.wrappedBuffer(frame.readAllBytes());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
