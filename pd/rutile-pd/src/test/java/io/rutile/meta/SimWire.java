package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The network of a simulated group: delays, loses, doubles, and cuts members off. As the real
 * transport does, it tells the sender of each snapshot whether that arrived.
 */
final class SimWire {
  private record Flight(
      long arrivesNanos, long sequence, Message message, ByteString file, boolean lost) {}

  private final SplittableRandom random;
  private final PriorityQueue<Flight> flights =
      new PriorityQueue<>(
          Comparator.comparingLong(Flight::arrivesNanos).thenComparingLong(Flight::sequence));
  private long sequence;
  private int side;
  private long cutUntilNanos;
  private boolean healed;

  SimWire(SplittableRandom random) {
    this.random = random;
  }

  /** Cuts the members whose bits are set off from the others. */
  void cut(int membersOnOneSide, long untilNanos) {
    side = membersOnOneSide;
    cutUntilNanos = untilNanos;
  }

  void heal() {
    healed = true;
    cutUntilNanos = 0;
  }

  void send(Message message, ByteString file, long nowNanos) {
    boolean lost = !healed && random.nextInt(40) == 0;
    int copies = !healed && random.nextInt(60) == 0 ? 2 : 1;
    for (int i = 0; i < copies; i++) {
      boolean late = !healed && random.nextInt(10) == 0;
      long delay = random.nextLong(100_000, late ? 90_000_000 : 4_000_000);
      flights.add(new Flight(nowNanos + delay, sequence++, message, file, lost));
    }
  }

  /** Hands over what has arrived for that member; what arrives across a cut is lost. */
  void deliver(SimMember to, long nowNanos) {
    while (!flights.isEmpty() && flights.peek().arrivesNanos <= nowNanos) {
      Flight flight = flights.remove();
      Message message = flight.message;
      SimMember target = to.in(message.getTo());
      boolean cut =
          nowNanos < cutUntilNanos
              && ((side >> message.getFrom() & 1) != (side >> message.getTo() & 1));
      if (target != null && target.isUp() && !cut && !flight.lost) {
        if (target.store().isRemoved(message.getFrom())) {
          tellRemoved(to.in(message.getFrom()));
        } else if (message.hasSnapshot()) {
          install(target.store().receiveSnapshot(message), flight.file);
        } else {
          target.store().step(message);
        }
        if (message.hasSnapshot()) {
          reportSnapshot(to, message, true);
        }
      } else if (message.hasSnapshot()) {
        reportSnapshot(to, message, false);
      }
    }
  }

  private static void install(IncomingSnapshot snapshot, ByteString file) {
    try {
      snapshot.append(file);
      var _ = snapshot.install().whenComplete((_, _) -> snapshot.close());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** As the peer service of the member does that was written to. */
  private static void tellRemoved(@Nullable SimMember sender) {
    if (sender != null && sender.isUp()) {
      sender.store().reportRemoved();
    }
  }

  private static void reportSnapshot(SimMember any, Message snapshot, boolean delivered) {
    SimMember sender = any.in(snapshot.getFrom());
    if (sender != null && sender.isUp()) {
      sender.store().reportSnapshot(snapshot.getTo(), delivered);
    }
  }
}
