package io.rutile.verify.swarm;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Corrupts any file of one server, or one block each on several stores, in different regions. A
 * server must either repair itself, or log why it exits and then recover through the documented
 * procedure.
 */
final class Corruption implements Fault {
  /** How long the automatic repair gets before the simulated administrator intervenes. */
  private static final Duration OPERATOR_DELAY = Duration.ofSeconds(10);

  private final Testbed bed;
  private final List<Server> victims;
  private final boolean blocks;
  private final SplittableRandom random;

  /** Corruption that an administrator can undo, because the server was not running. */
  private Optional<FileDamage.Hit> reversible = Optional.empty();

  private boolean needsRestart;
  private long operatorDueNanos;

  Corruption(Testbed bed, List<Server> victims, boolean blocks, SplittableRandom random) {
    this.bed = bed;
    this.victims = victims;
    this.blocks = blocks;
    this.random = random;
  }

  @Override
  public void inject() throws IOException {
    int range = random.nextInt(Testbed.RANGES);
    Set<Integer> damagedRanges = new HashSet<>();
    for (Server victim : victims) {
      Optional<FileDamage.Hit> hit =
          blocks ? damageBlock(victim, range, damagedRanges) : damageFile(victim);
      bed.supervisor().note(hit.map(String::valueOf).orElse(victim + " has nothing to corrupt"));
    }
    List<Server> stores = victims.stream().filter(victim -> !victim.isPd).toList();
    stores.forEach(store -> bed.admin().status(store, "POST", "/scrub"));
    bed.supervisor()
        .allow(Duration.ofSeconds(3), () -> stores.stream().noneMatch(bed.admin()::isIntact));
    if (random.nextBoolean()) {
      // Let the repair make substantial progress before the next step.
      bed.supervisor()
          .allow(Duration.ofSeconds(20), () -> victims.stream().allMatch(this::hasSettled));
    }
  }

  private boolean hasSettled(Server server) {
    return !server.isStarted()
        || (bed.admin().isReady(server) && (server.isPd || bed.admin().isIntact(server)));
  }

  /**
   * Corrupts the middle of a range's cold rows, which is several blocks away from any other range.
   */
  private Optional<FileDamage.Hit> damageBlock(
      Server store, int firstRange, Set<Integer> damagedRanges) throws IOException {
    Batches.Shape cold = Workloads.coldRows(bed.plan());
    for (int i = 0; i < Testbed.RANGES; i++) {
      int range = (firstRange + i) % Testbed.RANGES;
      Optional<FileDamage.Hit> hit =
          damagedRanges.contains(range)
              ? Optional.empty()
              : FileDamage.inValue(store.data(), cold.value(range, cold.rows() / 2));
      if (hit.isPresent()) {
        damagedRanges.add(range);
        return hit;
      }
    }
    return Optional.empty();
  }

  private Optional<FileDamage.Hit> damageFile(Server server) throws IOException {
    FileDamage.Target target = FileDamage.Target.draw(server.data(), random);
    needsRestart = target.holdsRows() && random.nextBoolean();
    if (!needsRestart) {
      server.kill();
    }
    Optional<FileDamage.Hit> hit = FileDamage.anywhere(server.data(), target, random);
    reversible = hit.filter(_ -> !target.holdsRows());
    AtomicInteger exits = new AtomicInteger();
    server.exitPolicy =
        log -> {
          // Restart once, as a service manager would. A store that detects corruption while running
          // rebuilds at its next start.
          if (exits.getAndIncrement() == 0) {
            server.start();
          }
          return Server.exitReason(log).isPresent();
        };
    server.start();
    return hit;
  }

  @Override
  public void heal() {
    operatorDueNanos = System.nanoTime() + OPERATOR_DELAY.toNanos();
  }

  @Override
  public boolean finish() throws IOException {
    if (victims.size() > 1
        && System.nanoTime() - operatorDueNanos > 0
        && victims.stream().noneMatch(bed.admin()::isIntact)) {
      operatorDueNanos = System.nanoTime() + OPERATOR_DELAY.toNanos();
      Server chosen = victims.get(random.nextInt(victims.size()));
      bed.supervisor().note("giving up the corrupt replicas of " + chosen);
      bed.admin()
          .addOperator(
              Map.of(
                  "name",
                  "remove-damaged-peers",
                  "store_id",
                  bed.admin().idOf(chosen).orElseThrow()));
    }
    Server server = victims.getFirst();
    if (!server.isStarted()) {
      remedy(server);
      return false;
    }
    if (needsRestart && bed.admin().isReady(server)) {
      // An open file can hide its corruption until the next start.
      needsRestart = false;
      server.kill();
      server.start();
    }
    return !needsRestart;
  }

  private void remedy(Server server) throws IOException {
    if (reversible.isPresent()) {
      bed.supervisor().note("restoring " + reversible.get().file());
      Files.write(reversible.get().file(), reversible.get().original().toByteArray());
    } else {
      long id = bed.admin().idOf(server).orElseThrow();
      if (bed.admin().pd("DELETE", "store/" + id + "?force", Map.of()).isEmpty()) {
        return;
      }
      bed.supervisor().note("replacing " + server);
      Files.move(server.data(), server.home.resolve("replaced"));
    }
    server.exitPolicy = Server.ExitPolicy.NEVER;
    server.start();
  }
}
