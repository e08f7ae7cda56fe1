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
  private static final Duration MANUAL_REPAIR_DELAY = Duration.ofSeconds(10);

  private final Testbed bed;
  private final List<Server> victims;
  private final boolean corruptsBlocks;
  private final SplittableRandom random;

  /** Corruption that an administrator can undo, because the server was not running. */
  private Optional<FileCorruptor.CorruptedFile> reversible = Optional.empty();

  private boolean needsRestart;
  private long manualRepairDueNanos;

  Corruption(Testbed bed, List<Server> victims, boolean corruptsBlocks, SplittableRandom random) {
    this.bed = bed;
    this.victims = victims;
    this.corruptsBlocks = corruptsBlocks;
    this.random = random;
  }

  @Override
  public void inject() throws IOException {
    int range = random.nextInt(Testbed.RANGES);
    Set<Integer> corruptedRanges = new HashSet<>();
    for (Server victim : victims) {
      Optional<FileCorruptor.CorruptedFile> hit =
          corruptsBlocks ? corruptBlock(victim, range, corruptedRanges) : corruptFile(victim);
      bed.supervisor().log(hit.map(String::valueOf).orElse(victim + " has nothing to corrupt"));
    }
    List<Server> stores = victims.stream().filter(victim -> !victim.isPd).toList();
    stores.forEach(store -> bed.admin().status(store, "POST", "/scrub"));
    bed.supervisor()
        .tryAwait(Duration.ofSeconds(3), () -> stores.stream().noneMatch(bed.admin()::isIntact));
    if (random.nextBoolean()) {
      // Let the repair make substantial progress before the next step.
      bed.supervisor()
          .tryAwait(Duration.ofSeconds(20), () -> victims.stream().allMatch(this::hasSettled));
    }
  }

  private boolean hasSettled(Server server) {
    return !server.isStarted()
        || (bed.admin().isReady(server) && (server.isPd || bed.admin().isIntact(server)));
  }

  /**
   * Corrupts the middle of a range's cold rows, which is several blocks away from any other range.
   */
  private Optional<FileCorruptor.CorruptedFile> corruptBlock(
      Server store, int firstRange, Set<Integer> corruptedRanges) throws IOException {
    Batches.Shape cold = Workloads.coldRows(bed.plan());
    for (int i = 0; i < Testbed.RANGES; i++) {
      int range = (firstRange + i) % Testbed.RANGES;
      Optional<FileCorruptor.CorruptedFile> hit =
          corruptedRanges.contains(range)
              ? Optional.empty()
              : FileCorruptor.corruptValue(store.data(), cold.value(range, cold.rows() / 2));
      if (hit.isPresent()) {
        corruptedRanges.add(range);
        return hit;
      }
    }
    return Optional.empty();
  }

  private Optional<FileCorruptor.CorruptedFile> corruptFile(Server server) throws IOException {
    FileCorruptor.Target target = FileCorruptor.Target.pickRandom(server.data(), random);
    needsRestart = target.containsRows() && random.nextBoolean();
    if (!needsRestart) {
      server.kill();
    }
    Optional<FileCorruptor.CorruptedFile> hit =
        FileCorruptor.corruptRandomFile(server.data(), target, random);
    reversible = hit.filter(_ -> !target.containsRows());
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
    manualRepairDueNanos = System.nanoTime() + MANUAL_REPAIR_DELAY.toNanos();
  }

  @Override
  public boolean finish() throws IOException {
    if (victims.size() > 1
        && System.nanoTime() - manualRepairDueNanos > 0
        && victims.stream().noneMatch(bed.admin()::isIntact)) {
      manualRepairDueNanos = System.nanoTime() + MANUAL_REPAIR_DELAY.toNanos();
      Server chosen = victims.get(random.nextInt(victims.size()));
      bed.supervisor().log("giving up the corrupt replicas of " + chosen);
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
      repairManually(server);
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

  private void repairManually(Server server) throws IOException {
    if (reversible.isPresent()) {
      bed.supervisor().log("restoring " + reversible.get().file());
      Files.write(reversible.get().file(), reversible.get().original().toByteArray());
    } else {
      long id = bed.admin().idOf(server).orElseThrow();
      if (bed.admin().pd("DELETE", "store/" + id + "?force", Map.of()).isEmpty()) {
        return;
      }
      bed.supervisor().log("replacing " + server);
      Files.move(server.data(), server.home.resolve("replaced"));
    }
    server.exitPolicy = Server.ExitPolicy.NEVER;
    server.start();
  }
}
