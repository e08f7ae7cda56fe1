package io.rutile.bench.oltp;

import com.google.protobuf.ByteString;
import io.rutile.bench.oltp.Table.Row;
import io.rutile.bench.oltp.Transaction.Aborted;
import io.rutile.proto.kvrpcpb.Assertion;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/** One SQL connection: turns sysbench's statements into reads and writes. Owned by: its thread. */
final class Session {
  private static final int POINT_SELECTS = 10;
  private static final int ROWS_PER_INSERT = 100;

  /** TiDB reads the newest version for an autocommit point query, without asking PD. */
  private static final long NEWEST_TS = -1;

  private final Database database;
  private final int rows;
  private final SplittableRandom random;
  private final Executor background;

  Session(Database database, int rows, SplittableRandom random, Executor background) {
    this.database = database;
    this.rows = rows;
    this.random = random;
    this.background = background;
  }

  /** Inserts the rows of one of the {@code shardCount} equal shards of each table. */
  void insertRows(int shard, int shardCount) {
    for (Table table : Table.ALL) {
      for (int first = 1 + shard * ROWS_PER_INSERT;
          first <= rows;
          first += shardCount * ROWS_PER_INSERT) {
        Transaction transaction = begin();
        for (int id = first; id < first + ROWS_PER_INSERT && id <= rows; id++) {
          Row row = Row.random(random, rows);
          transaction.put(table.rowKey(id), row.encode(), Assertion.None);
          transaction.put(table.indexKey(row, id), Table.INDEX_VALUE, Assertion.None);
        }
        try {
          transaction.commit(background);
        } catch (Aborted e) {
          throw new IllegalStateException("only a transaction of one key aborts at commit", e);
        }
      }
    }
  }

  /** Runs one transaction, and returns false if it was aborted. */
  boolean run(SysbenchWorkload load) {
    try {
      switch (load) {
        case POINT_SELECT ->
            new Transaction(database, NEWEST_TS).get(randomTable().rowKey(randomId()));
        case READ_ONLY -> read(begin());
        case READ_WRITE -> write(read(begin()));
        case WRITE_ONLY -> write(begin());
        case HOT_ROW -> updateHotRow();
      }
      return true;
    } catch (Aborted e) {
      return false;
    }
  }

  private Transaction read(Transaction transaction) {
    Table selected = randomTable();
    for (int i = 0; i < POINT_SELECTS; i++) {
      transaction.get(selected.rowKey(randomId()));
    }
    for (RangeQuery query : RangeQuery.values()) {
      Table table = randomTable();
      int first = randomId();
      transaction.query(
          query.plan(table),
          IntStream.range(first, first + RangeQuery.ROWS).mapToObj(table::rowKey).toList(),
          Transaction.Priority.DEFAULT);
    }
    return transaction;
  }

  private void write(Transaction transaction) throws Aborted {
    Table table = randomTable();
    int id = randomId();
    Row old = Row.decode(transaction.getForUpdate(table.rowKey(id)));
    replace(transaction, table, id, old, old.withNextK());

    ByteString key = randomTable().rowKey(randomId());
    updateC(transaction, key, transaction.getForUpdate(key));

    table = randomTable();
    id = randomId();
    old = Row.decode(transaction.getForUpdate(table.rowKey(id)));
    replace(transaction, table, id, old, Row.random(random, rows));
    transaction.commit(background);
  }

  private static void replace(Transaction transaction, Table table, int id, Row old, Row row) {
    transaction.put(table.rowKey(id), row.encode(), Assertion.Exist);
    transaction.delete(table.indexKey(old, id));
    transaction.put(table.indexKey(row, id), Table.INDEX_VALUE, Assertion.NotExist);
  }

  private void updateC(Transaction transaction, ByteString key, ByteString value) {
    transaction.put(key, Row.decode(value).withRandomC(random).encode(), Assertion.Exist);
  }

  /**
   * Updates the hot row as TiDB runs an autocommit statement: optimistically first, and
   * pessimistically after a conflict.
   */
  private void updateHotRow() throws Aborted {
    ByteString key = Table.ALL.getFirst().rowKey(1);
    try {
      Transaction optimistic = begin();
      updateC(optimistic, key, optimistic.get(key));
      optimistic.commit(background);
    } catch (Aborted e) {
      Transaction pessimistic = begin();
      updateC(pessimistic, key, pessimistic.getForUpdate(key));
      pessimistic.commit(background);
    }
  }

  private Transaction begin() {
    return new Transaction(database, database.timestamp());
  }

  private Table randomTable() {
    return Table.ALL.get(random.nextInt(Table.ALL.size()));
  }

  private int randomId() {
    return random.nextInt(rows) + 1;
  }
}
