package io.rutile.meta.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerAck;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class PeerLinkTest {
  private static final long TIMEOUT_SECONDS = 20;
  private static final String END = "end of the stream";
  private static final String UNREACHABLE = "member is unreachable";
  private static final String REMOVED = "this member was removed";

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final LinkedBlockingQueue<Object> received = new LinkedBlockingQueue<>();
  private volatile @Nullable Status rejection;
  private Server member;
  private PeerLink link;

  @BeforeEach
  void start() throws IOException {
    member =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Member())
            .build()
            .start();
    MemberChannels memberChannels = new MemberChannels(channels, new MemberIdentity(7, 1));
    link = new PeerLink(2, "127.0.0.1:" + member.getPort(), memberChannels, new Listener());
  }

  @AfterEach
  void stop() {
    channels.close();
    member.shutdownNow();
  }

  /**
   * The link's last message may tell a member that it was removed, and must be delivered before the
   * link closes.
   */
  @Test
  void finishDeliversQueuedMessages() throws InterruptedException {
    assertThat(link.send(message(1))).isTrue();
    assertThat(link.send(message(2))).isTrue();
    link.finish();
    assertThat(link.send(message(3))).isFalse();
    assertThat(receive()).isEqualTo(1L);
    assertThat(receive()).isEqualTo(2L);
    assertThat(receive()).isEqualTo(END);
  }

  @Test
  void finishClosesAnOpenStreamAfterItsLastMessage() throws InterruptedException {
    link.send(message(1));
    assertThat(receive()).isEqualTo(1L);
    link.send(message(2));
    link.finish();
    assertThat(receive()).isEqualTo(2L);
    assertThat(receive()).isEqualTo(END);
  }

  private Object receive() throws InterruptedException {
    return received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private static Message message(long term) {
    return Message.newBuilder().setTo(2).setTerm(term).build();
  }

  @Test
  void rejectionAsRemovedIsReported() throws InterruptedException {
    rejection = PeerAdmission.REMOVED;
    link.send(message(1));
    assertThat(receive()).isEqualTo(UNREACHABLE);
    assertThat(receive()).isEqualTo(REMOVED);
  }

  @Test
  void otherRejectionsAreNotReportedAsRemoval() throws InterruptedException {
    rejection = Status.FAILED_PRECONDITION;
    link.send(message(1));
    assertThat(receive()).isEqualTo(UNREACHABLE);
    assertThat(received).isEmpty();
  }

  private final class Listener implements PeerLink.Listener {
    @Override
    public void onUnreachable(long memberId) {
      received.add(UNREACHABLE);
    }

    @Override
    public void onRemoved() {
      received.add(REMOVED);
    }
  }

  private final class Member extends PdPeerGrpc.PdPeerImplBase {
    @Override
    public StreamObserver<PeerFrame> send(StreamObserver<PeerAck> out) {
      return new StreamObserver<>() {
        @Override
        public void onNext(PeerFrame frame) {
          Status status = rejection;
          if (status != null) {
            out.onError(status.asRuntimeException());
            return;
          }
          frame.getMessagesList().forEach(message -> received.add(message.getTerm()));
        }

        @Override
        public void onError(Throwable failure) {
          received.add(failure);
        }

        @Override
        public void onCompleted() {
          received.add(END);
          out.onNext(PeerAck.getDefaultInstance());
          out.onCompleted();
        }
      };
    }
  }
}
