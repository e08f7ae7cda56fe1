package io.rutile.raft.confchange;

import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeTransition;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.raft.quorum.JointQuorum;
import io.rutile.raft.quorum.Majority;
import java.util.List;
import java.util.TreeSet;

/**
 * Computes the configuration that results from a conf change.
 *
 * <p>A change of a single member is applied directly, because majorities of configurations that
 * differ by one voter always overlap. Several changes, or an explicit transition, enter a joint
 * configuration, and an empty change leaves it.
 */
public final class ConfChanger {
  private final TreeSet<Long> incoming;
  private final TreeSet<Long> learners;
  private final TreeSet<Long> learnersNext;
  private final Majority outgoing;

  private ConfChanger(Configuration from, Majority outgoing) {
    this.incoming = toMutableSet(from.voters().incoming());
    this.learners = toMutableSet(from.learners());
    this.learnersNext = toMutableSet(from.learnersNext());
    this.outgoing = outgoing;
  }

  private static TreeSet<Long> toMutableSet(Majority ids) {
    TreeSet<Long> set = new TreeSet<>();
    for (long id : ids.toArray()) {
      set.add(id);
    }
    return set;
  }

  public static boolean leavesJoint(ConfChangeV2 change) {
    return change.getChangesCount() == 0 && change.getTransition() == ConfChangeTransition.Auto;
  }

  public static boolean entersJoint(ConfChangeV2 change) {
    return change.getTransition() != ConfChangeTransition.Auto || change.getChangesCount() > 1;
  }

  /**
   * Returns the configuration after the change.
   *
   * @throws ConfChangeException if the change is invalid
   */
  public static Configuration apply(Configuration from, ConfChangeV2 change) {
    if (leavesJoint(change)) {
      return leaveJoint(from);
    }
    if (from.isJoint()) {
      throw new ConfChangeException("the configuration is already joint: " + from);
    }
    return entersJoint(change) ? enterJoint(from, change) : simple(from, change.getChangesList());
  }

  private static Configuration leaveJoint(Configuration from) {
    if (!from.isJoint()) {
      throw new ConfChangeException("cannot leave a configuration that is not joint: " + from);
    }
    TreeSet<Long> learners = toMutableSet(from.learners());
    learners.addAll(toMutableSet(from.learnersNext()));
    return new Configuration(
        JointQuorum.simple(from.voters().incoming()),
        Configuration.setOf(learners),
        Majority.EMPTY,
        false);
  }

  private static Configuration enterJoint(Configuration from, ConfChangeV2 change) {
    Majority old = from.voters().incoming();
    if (old.isEmpty()) {
      throw new ConfChangeException("a configuration without voters cannot become joint");
    }
    ConfChanger changer = new ConfChanger(from, old);
    changer.applyAll(change.getChangesList());
    return changer.result(change.getTransition() != ConfChangeTransition.Explicit);
  }

  private static Configuration simple(Configuration from, List<ConfChangeSingle> changes) {
    ConfChanger changer = new ConfChanger(from, Majority.EMPTY);
    changer.applyAll(changes);
    Configuration to = changer.result(false);
    if (countChangedVoters(from, to) > 1) {
      throw new ConfChangeException("more than one voter changed without a joint configuration");
    }
    return to;
  }

  private static int countChangedVoters(Configuration from, Configuration to) {
    int changed = 0;
    for (long id : from.voters().incoming().toArray()) {
      changed += to.voters().incoming().contains(id) ? 0 : 1;
    }
    for (long id : to.voters().incoming().toArray()) {
      changed += from.voters().incoming().contains(id) ? 0 : 1;
    }
    return changed;
  }

  private void applyAll(List<ConfChangeSingle> changes) {
    for (ConfChangeSingle change : changes) {
      // As in etcd, a change with node ID 0 is skipped.
      if (change.getNodeId() != 0) {
        apply(change.getChangeType(), change.getNodeId());
      }
    }
    if (incoming.isEmpty()) {
      throw new ConfChangeException("the change removes all voters");
    }
  }

  private void apply(ConfChangeType type, long id) {
    switch (type) {
      case AddNode -> {
        learners.remove(id);
        learnersNext.remove(id);
        incoming.add(id);
      }
      case AddLearnerNode -> {
        incoming.remove(id);
        if (outgoing.contains(id)) {
          learnersNext.add(id);
        } else {
          learners.add(id);
        }
      }
      case RemoveNode -> {
        incoming.remove(id);
        learners.remove(id);
        learnersNext.remove(id);
      }
      case UNRECOGNIZED -> throw new ConfChangeException("unknown conf change type for peer " + id);
    }
  }

  private Configuration result(boolean autoLeave) {
    return new Configuration(
        new JointQuorum(Configuration.setOf(incoming), outgoing),
        Configuration.setOf(learners),
        Configuration.setOf(learnersNext),
        autoLeave);
  }
}
