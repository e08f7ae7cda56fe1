package io.rutile.verify.raft;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** A network that delays, reorders, drops and duplicates messages, with one-way partitions. */
final class SimNetwork {
  private static final int MAX_FAULT_FREE_DELAY = 200;

  private record Link(long from, long to) {}

  private final SimClock clock;
  private final SimOptions options;
  private final RandomGenerator random;
  private final Consumer<Message> receiver;
  private final Consumer<Message> onLost;
  private final Set<Link> cut = new HashSet<>();
  private boolean faultsStopped;

  SimNetwork(
      SimClock clock,
      SimOptions options,
      RandomGenerator random,
      Consumer<Message> receiver,
      Consumer<Message> onLost) {
    this.clock = clock;
    this.options = options;
    this.random = random;
    this.receiver = receiver;
    this.onLost = onLost;
  }

  /** Stops the faults: from now on nothing is lost, and delays are short. */
  void stopFaults() {
    faultsStopped = true;
    cut.clear();
  }

  void cut(long from, long to) {
    cut.add(new Link(from, to));
  }

  void heal() {
    cut.clear();
  }

  void send(Message message) {
    boolean drop = !faultsStopped && random.nextInt(100) < options.dropPercent();
    if (drop || cut.contains(new Link(message.getFrom(), message.getTo()))) {
      onLost.accept(message);
      return;
    }
    clock.after(delay(), () -> receiver.accept(message));
    // A snapshot has its own stream, which delivers once or fails.
    boolean mayRepeat = message.getMsgType() != MessageType.MsgSnapshot && !faultsStopped;
    if (mayRepeat && random.nextInt(100) < options.duplicatePercent()) {
      clock.after(delay(), () -> receiver.accept(message));
    }
  }

  private long delay() {
    return 1L + random.nextInt(faultsStopped ? MAX_FAULT_FREE_DELAY : options.maxNetworkDelay());
  }
}
