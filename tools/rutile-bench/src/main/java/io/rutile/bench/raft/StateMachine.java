package io.rutile.bench.raft;

import io.rutile.engine.api.KvEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import java.nio.file.Path;

/** The state machine that committed entries are applied to. */
enum StateMachine {
  /** Only counts entries, so the cost is that of the Raft core, the log and the transport. */
  COUNTING {
    @Override
    KvEngine open(Path directory) {
      return new CountingEngine(ROCKSDB.open(directory));
    }
  },

  /** Writes entries to RocksDB, as a store does. */
  ROCKSDB {
    @Override
    KvEngine open(Path directory) {
      return RocksKvEngine.open(directory, RocksConfig.small());
    }
  };

  /** Opens an engine in the directory. The caller closes it. */
  abstract KvEngine open(Path directory);
}
