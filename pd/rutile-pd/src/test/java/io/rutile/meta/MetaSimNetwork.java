package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.rutile.meta.peer.PeerAdmission;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.PeerFrame;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The network of a simulated group. It delays, drops and duplicates frames. Like gRPC, it reports
 * rejections and the outcome of each snapshot to the sender.
 */
final class MetaSimNetwork {
  /** A frame with one message, and the snapshot file if the message is a snapshot. */
  record Packet(SimMember from, String address, PeerFrame frame, ByteString file) {}

  private record InFlightPacket(long arrivalNanos, long sequence, Packet packet, boolean lost) {}

  private final SplittableRandom random;
  private final Function<String, @Nullable SimMember> memberAtAddress;
  private final PriorityQueue<InFlightPacket> inFlight =
      new PriorityQueue<>(
          Comparator.comparingLong(InFlightPacket::arrivalNanos)
              .thenComparingLong(InFlightPacket::sequence));
  private long sequence;
  private int partitionMask;
  private long partitionUntilNanos;
  private boolean healed;

  /**
   * @param memberAtAddress returns the running member at an address, or null
   */
  MetaSimNetwork(SplittableRandom random, Function<String, @Nullable SimMember> memberAtAddress) {
    this.random = random;
    this.memberAtAddress = memberAtAddress;
  }

  /** Partitions the members whose bits are set from the others. */
  void partition(int membersOnOneSide, long untilNanos) {
    partitionMask = membersOnOneSide;
    partitionUntilNanos = untilNanos;
  }

  void heal() {
    healed = true;
    partitionUntilNanos = 0;
  }

  void enableFaults() {
    healed = false;
  }

  void send(Packet packet, long nowNanos) {
    boolean lost = !healed && random.nextInt(40) == 0;
    int copies = !healed && random.nextInt(60) == 0 ? 2 : 1;
    for (int i = 0; i < copies; i++) {
      boolean late = !healed && random.nextInt(10) == 0;
      long delay = random.nextLong(100_000, late ? 90_000_000 : 4_000_000);
      inFlight.add(new InFlightPacket(nowNanos + delay, sequence++, packet, lost));
    }
  }

  /** Returns the member that {@code from} can currently reach at the address, or null. */
  @Nullable SimMember connect(SimMember from, String address, long nowNanos) {
    SimMember to = memberAtAddress.apply(address);
    boolean partitioned =
        to != null
            && nowNanos < partitionUntilNanos
            && (partitionMask >> from.id & 1) != (partitionMask >> to.id & 1);
    return partitioned ? null : to;
  }

  /** Delivers the frames that are due, dropping those that cross a partition. */
  void deliver(long nowNanos) {
    while (!inFlight.isEmpty() && inFlight.peek().arrivalNanos <= nowNanos) {
      InFlightPacket flight = inFlight.remove();
      SimMember sender = flight.packet.from;
      SimMember target = flight.lost ? null : connect(sender, flight.packet.address, nowNanos);
      Status status = target == null ? Status.UNAVAILABLE : receive(target, flight.packet);
      Message message = flight.packet.frame.getMessages(0);
      if (sender.isUp() && message.hasSnapshot()) {
        sender.store().reportSnapshot(message.getTo(), status.isOk());
      } else if (sender.isUp() && PeerAdmission.isRemovedStatus(status)) {
        sender.store().reportRemoved();
      }
    }
  }

  private static Status receive(SimMember target, Packet packet) {
    Message message = packet.frame.getMessages(0);
    Status status = target.admission().admit(packet.frame, message.hasSnapshot());
    if (status.isOk() && message.hasSnapshot()) {
      install(target.store().receiveSnapshot(message), packet.file);
    } else if (status.isOk()) {
      target.store().step(message);
    }
    return status;
  }

  private static void install(IncomingSnapshot snapshot, ByteString file) {
    try {
      snapshot.append(file);
      var _ = snapshot.install().whenComplete((_, _) -> snapshot.close());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
