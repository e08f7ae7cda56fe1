package io.rutile.bench.raft;

import io.rutile.engine.api.KvEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import java.nio.file.Path;

/** What committed entries are applied to. */
enum StateMachine {
  /** Counts them: what remains is the core, the shared log and the transport. */
  COUNTING {
    @Override
    KvEngine open(Path directory) {
      return new CountingEngine(ROCKSDB.open(directory));
    }
  },

  /** Keeps them as a store does. */
  ROCKSDB {
    @Override
    KvEngine open(Path directory) {
      return RocksKvEngine.open(directory, RocksConfig.small());
    }
  };

  /** An engine of its own in that directory; the caller closes it. */
  abstract KvEngine open(Path directory);
}
