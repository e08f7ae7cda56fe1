package io.rutile.verify.cluster;

import io.rutile.verify.cluster.BackupOperator.CompletedBackup;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Changes whole tables while the cluster is serving: flashbacks and, in some runs, imports, range
 * deletions and restores. After each change it reads the table through every read path.
 */
final class TableAdmin {
  private static final long MAX_INTERVAL_NANOS = 20 * World.SECOND;
  private static final long MAX_PAUSE_NANOS = 6 * World.SECOND;

  private final TableCluster cluster;
  private final History history;
  private final TableWriters writers;
  private final TableReader reader;
  private final BackupOperator backups;
  private final SplittableRandom random;

  TableAdmin(
      TableCluster cluster,
      History history,
      TableWriters writers,
      TableReader reader,
      BackupOperator backups,
      SplittableRandom random) {
    this.cluster = cluster;
    this.history = history;
    this.writers = writers;
    this.reader = reader;
    this.backups = backups;
    this.random = random;
  }

  void start(Phase phase) {
    List<Consumer<Table>> changes = new ArrayList<>(List.of(this::flashBack));
    if (random.nextInt(3) > 0) {
      changes.addAll(
          RandomChoices.someOf(random, List.of(this::ingest, this::deleteRange, this::restore), 2));
    }
    cluster
        .world()
        .start(
            "admin",
            self -> {
              while (phase.sleep(random.nextLong(MAX_INTERVAL_NANOS))) {
                change(RandomChoices.oneOf(random, changes), randomTable());
              }
            });
  }

  /**
   * Destroys a table's range, preferring a TiDB table about half of the time. Every replica must
   * have caught up.
   */
  void destroyTable() {
    Table table =
        cluster.layout.txnTables().stream()
            .filter(Table::belongsToTidb)
            .findFirst()
            .filter(_ -> random.nextBoolean())
            .orElseGet(this::randomTable);
    change(new TableDeletions(cluster, history)::destroyRange, table);
  }

  private Table randomTable() {
    return RandomChoices.oneOf(random, cluster.layout.txnTables());
  }

  private void change(Consumer<Table> change, Table table) {
    writers.runExclusively(
        table,
        () -> {
          reader.fillCache(table);
          change.accept(table);
          reader.readAllViews(table);
          backUp();
        });
  }

  /**
   * Takes an incremental backup, which may be rejected, and then a full one, as the manual advises.
   */
  private void backUp() {
    backups.backUp(true);
    backups.backUp(false);
  }

  private void flashBack(Table table) {
    if (random.nextBoolean() && writers.abandonLock(random, table)) {
      cluster.world().probes.hit("flashback over a lock");
    }
    new TableFlashback(cluster, history).run(table, random);
  }

  private void ingest(Table table) {
    TableImport.run(cluster, history, table, random);
  }

  private void deleteRange(Table table) {
    TableTxn last = writers.abandonCommit(random, table);
    cluster.erasedTransactions.add(last.startTs);
    String key =
        random.nextBoolean() ? last.primary() : RandomChoices.oneOf(random, last.writtenKeys());
    new TableDeletions(cluster, history).deleteRange(table, key, random);
  }

  /** Backs a table up, deletes it, and restores it in place. */
  private void restore(Table table) {
    CompletedBackup backup = backups.backUp(table).orElse(null);
    if (backup == null) {
      return;
    }
    deleteRange(table);
    backUp();
    Fiber.current().sleep(random.nextLong(MAX_PAUSE_NANOS));
    long fromTs = cluster.world().timestamp();
    RestoreCheck.restore(cluster, List.of(backup), OptionalLong.empty(), random);
    Map<String, Optional<String>> rows = new TreeMap<>();
    table.keys().forEach(key -> rows.put(key, history.valueAt(key, backup.observation().readTs())));
    history.add(Change.RESTORE, fromTs, cluster.world().timestamp(), rows);
  }
}
