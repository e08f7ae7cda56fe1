package io.rutile.verify.swarm;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Adds, removes or replaces a PD member, following the manual. The departing member may already be
 * dead. Alternatively, another member is down throughout, and returns just as an initial member
 * dies. The majority then needs both the returning member and a new member that the returning one
 * has never seen.
 *
 * <p>No other fault of the round hits PD, so PD keeps a majority and every step must succeed.
 */
final class PdMembership implements Fault {
  private final Testbed bed;
  private final Optional<Server> joining;
  private final Optional<Server> leaving;
  private final Optional<Server> absent;
  private final boolean isRemovedWhileDead;

  /**
   * @param victims the joining member, the leaving member and the member that is down, in that
   *     order; roles that do not apply are omitted
   */
  PdMembership(Testbed bed, Plan.Kind kind, List<Server> victims, SplittableRandom random) {
    this.bed = bed;
    Deque<Server> roles = new ArrayDeque<>(victims);
    joining = kind.addsPd() ? Optional.of(roles.remove()) : Optional.empty();
    leaving = kind == Plan.Kind.PD_ADD ? Optional.empty() : Optional.of(roles.remove());
    absent = Optional.ofNullable(roles.poll());
    isRemovedWhileDead = leaving.isPresent() && absent.isEmpty() && random.nextBoolean();
  }

  @Override
  public void inject() throws IOException {
    absent.ifPresent(Server::kill);
    if (isRemovedWhileDead) {
      leaving.orElseThrow().kill();
      remove(leaving.orElseThrow());
    }
    if (joining.isPresent()) {
      joining.get().isMember = true;
      joining.get().start();
      awaitAgreement(joining.get() + " has joined");
    }
    if (leaving.isPresent() && !isRemovedWhileDead) {
      remove(leaving.get());
    }
  }

  private void remove(Server member) throws IOException {
    member.exitPolicy =
        log -> Server.exitReason(log).isPresent() && log.contains("removed from the cluster");
    member.isMember = false;
    bed.supervisor()
        .await(
            "PD agrees to remove " + member,
            () -> {
              Command delete = bed.admin().pdCtl("member delete name " + member.name);
              // The response to an earlier attempt may have been lost together with the PD leader
              // that handled it.
              return delete.succeeded()
                  || delete.output().contains("not found, pd: " + member.name);
            });
    awaitAgreement(member + " is removed" + (isRemovedWhileDead ? " while dead" : ""));
  }

  private void awaitAgreement(String what) throws IOException {
    bed.supervisor().await(what, () -> runningMembers().allMatch(bed.admin()::isReady));
    bed.supervisor().log(what);
  }

  private Stream<Server> runningMembers() {
    return bed.cluster().memberPds().stream().filter(Server::isStarted);
  }

  @Override
  public void heal() throws IOException {
    if (isRemovedWhileDead) {
      leaving.orElseThrow().start();
    }
    if (absent.isPresent()) {
      Server initialMember = runningMembers().findFirst().orElseThrow();
      initialMember.kill();
      absent.get().start();
      awaitAgreement(absent.get() + " serves without " + initialMember);
      initialMember.start();
    }
  }

  /** A removed member must exit by itself. */
  @Override
  public boolean finish() {
    return leaving.filter(Server::isStarted).isEmpty();
  }
}
